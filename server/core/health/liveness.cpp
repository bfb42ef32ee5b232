#include "server/core/health/liveness.hpp"

#include <algorithm>
#include <chrono>
#include <vector>

namespace muster::core {
namespace {

/// The time between two reviews. It grows with the number of overdue leases, so that they take a small share of a core.
constexpr Monotonic review_pause_min{200'000}, review_pause_per_lease{10};
/// A client needs this long after an interval to give up a silent node, and to renew at another.
constexpr std::chrono::seconds failover_time{7};

bool would_be_up(const Slot& slot) {
  return slot.entry->visible == Status::up || slot.entry->presumed_dead();
}

/// Whether the lease has just become late, and its first probe has no result yet.
bool awaits_probe(const Slot& slot) {
  const PortEvidence& evidence = slot.evidence;
  if (is_checked(slot.entry->record)) return !evidence.closed();
  return slot.lease == LeaseState::late && evidence.contact == Contact::made && evidence.port == Port::unknown &&
         !evidence.failed;
}

/// How many of some overdue leases are of instances that may not serve.
struct Doubtful {
  std::size_t at_least = 0;
  std::size_t at_most = 0;  ///< with those that await a probe
};

Doubtful doubtful_among(std::span<Slot* const> overdue) {
  Doubtful out;
  for (const Slot* slot : overdue) {
    if (!would_be_up(*slot) || slot->evidence.port == Port::open) continue;
    ++out.at_most;
    if (!awaits_probe(*slot)) ++out.at_least;
  }
  return out;
}

}  // namespace

/// Whether an instance with an overdue lease is presumed dead unless its service is short.
bool Liveness::looks_dead(const Slot& slot) const {
  if (!settings_.self_preservation.enabled || !slot.evidence.closed() || !would_be_up(slot)) return false;
  if (is_checked(slot.entry->record)) return true;
  if (!settings_.crash_detection.enabled) return false;
  if (slot.evidence.expired || slot.entry->presumed_dead()) return true;
  const bool refused = slot.evidence.port == Port::refused;
  if (leases_.is_home(slot)) {
    const bool has_no_witness = settings_.peers > 0 && !membership_.any_linked();
    return refused && has_no_witness && time_.running() >= leases_.late_at(slot);
  }
  const Record& record = slot.entry->record;
  const Monotonic unheard = time_.running() - std::max(slot.renewed, membership_.confirmed(record.home.node));
  const std::chrono::seconds interval(record.registration->lease.interval_s);
  const std::chrono::seconds duration(record.registration->lease.duration_s);
  return unheard >= (refused ? Monotonic(interval) * 3 / 2 : Monotonic(std::max(duration, interval + failover_time)));
}

bool Liveness::is_below_floor(std::size_t doubtful, std::size_t all) const {
  const SelfPreservationSettings& rules = settings_.self_preservation;
  return (all - doubtful) * 100 < all * rules.floor_percent &&
         (doubtful >= rules.failing_min || rules.floor_percent == 100);
}

void Liveness::review() {
  const Catalog& catalog = records_.catalog();
  const std::vector<Slot*> overdue(catalog.overdue().begin(), catalog.overdue().end());
  next_review_ =
      time_.running() + std::max(review_pause_min, review_pause_per_lease * static_cast<int>(overdue.size()));
  const Doubtful doubtful = doubtful_among(overdue);
  const std::size_t all = catalog.up() + catalog.presumed_dead();
  for (auto first = overdue.begin(); first != overdue.end();) {
    const auto end = first + static_cast<std::ptrdiff_t>((*first)->service->lease_states.size());
    review_service({first, end}, is_below_floor(doubtful.at_least, all), is_below_floor(doubtful.at_most, all));
    first = end;
  }
}

void Liveness::review_service(std::span<Slot* const> overdue, bool registry_short, bool registry_may_be_short) {
  Service& service = *overdue.front()->service;
  const std::size_t all = service.up() + service.presumed_dead;
  const Doubtful doubtful = doubtful_among(overdue);
  const auto too_few_serve = [&](std::size_t count) { return count == all || is_below_floor(count, all); };
  const bool is_short = registry_short || too_few_serve(doubtful.at_least);
  // One late renewal must not bring back the dead. But until its probe has a result, nobody else is presumed dead.
  const bool may_be_short = registry_may_be_short || too_few_serve(doubtful.at_most);
  for (Slot* slot : overdue) {
    const bool checked = is_checked(slot->entry->record);
    if (checked)
      checks_.watch(*slot);
    else if (settings_.self_preservation.enabled)
      ports_.watch(*slot);
    const bool dead = looks_dead(*slot);
    if (dead && is_short) service.short_at = time_.running();
    const Monotonic interval =
        checked ? checks_.interval(*slot) : std::chrono::seconds(slot->entry->record.registration->lease.interval_s);
    const bool waits = may_be_short && !slot->entry->presumed_dead();
    records_.presume_dead(*slot, dead && !waits && time_.running() > service.short_at + 2 * interval);
  }
}

Evidence Liveness::evidence_for_checked(const Slot& slot) const {
  if (const auto evidence = checks_.evidence_of_reports(slot)) return *evidence;
  if (!checks_.is_run(slot) && !is_unreachable(slot.entry->record)) return Evidence::not_checked;
  if (awaits_first_check(slot.entry->record)) return Evidence::check_pending;
  if (is_unreachable(slot.entry->record)) return Evidence::check_failed;
  if (slot.lease == LeaseState::ok) return Evidence::check_passed;
  if (!slot.evidence.closed()) return Evidence::check_late;
  return looks_dead(slot) && !slot.entry->presumed_dead() ? Evidence::check_short : Evidence::check_silent;
}

Evidence Liveness::evidence_for(const Slot& slot) const {
  if (is_checked(slot.entry->record)) return evidence_for_checked(slot);
  if (is_unreachable(slot.entry->record)) return Evidence::crashed;
  if (slot.lease == LeaseState::ok) return Evidence::renewed;
  if (slot.entry->presumed_dead()) return Evidence::port_closed;
  if (looks_dead(slot)) return Evidence::service_short;
  if (slot.lease == LeaseState::late) return Evidence::late;
  if (slot.evidence.closed()) return Evidence::port_closed;
  return slot.evidence.port == Port::open ? Evidence::port_open : Evidence::not_probed;
}

}  // namespace muster::core
