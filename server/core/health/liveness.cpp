#include "server/core/health/liveness.hpp"

#include <algorithm>
#include <chrono>
#include <string_view>
#include <utility>

#include <boost/unordered/unordered_flat_map.hpp>

#include "server/core/base/guesses.hpp"
#include "server/core/health/connections.hpp"

namespace muster::core {
namespace {

using namespace std::chrono_literals;

/// The pause after a review grows with its size, so that reviews take a small share of a core.
constexpr Monotonic review_pause_per_instance = 20us;
/// A client needs this long after an interval to give up a silent node, and to renew at another.
constexpr std::chrono::seconds failover_time = 7s;
/// Leases that fail together become late within one interval, and have had their probes this much later.
constexpr Monotonic time_to_probe = 1500ms;
/// An unchecked instance is overdue after this much silence. All hosts that fell silent with it are suspects by then.
constexpr Monotonic unchecked_silence_max = 15s;

Doubt doubt_after(const Verdict& verdict) {
  if (verdict.hidden || verdict.evidence == Evidence::service_short || verdict.evidence == Evidence::check_short)
    return Doubt::failing;
  return verdict.evidence == Evidence::not_probed ? Doubt::unknown : Doubt::none;
}

bool is_own_beside_reserve(const Slot& slot) {
  return slot.service->standings && slot.entry->standing.rank == Rank::own;
}

}  // namespace

// --- observations

Observations Liveness::observe(const Slot& slot) const {
  const Succession succession = slot.lease_is_succeeded ? Succession::hides : slot.entry->succession;
  const bool was_found_dead = slot.findings.was_found_dead();
  const Monotonic silence = suspects_.silence_of_unchecked(slot);
  if (silence >= unchecked_silence_max || (silence > 0s && was_found_dead)) {
    const Condition condition = silence >= census_.failing_open_max() ? Condition::failed : Condition::missing;
    return {.monitor = Monitor::none, .condition = condition, .port = Port::silent, .was_found_dead = was_found_dead};
  }
  Observations out = is_checked(slot.entry->record)
                         ? checks_.observe(slot)
                         : Observations{.condition = condition_of_lease(slot),
                                        .port = slot.port_state(),
                                        .was_found_dead = was_found_dead && slot.is_overdue(),
                                        .misses_heartbeat = is_heartbeat_known_to_miss(slot)};
  out.succession = succession;
  // Without self-preservation, an instance that is missing is evicted or recorded as failed.
  if (out.condition == Condition::missing && !settings_.self_preservation.enabled) out.condition = Condition::late;
  return out;
}

Condition Liveness::condition_of_lease(const Slot& slot) const {
  if (is_unreachable(slot.entry->record)) return Condition::failed;
  if (!slot.is_overdue()) return Condition::on_time;
  if (is_missing(slot) && applies(Guess::closed_port)) return Condition::missing;
  if (slot.lease_state() == LeaseState::preserved && slot.port_state() == Port::unknown && !applies(Guess::unprobed))
    return Condition::missing;
  const bool is_in_grace = slot.lease.had_grace() && slot.port_state() == Port::open;
  return slot.lease_state() == LeaseState::late && !is_in_grace ? Condition::late : Condition::expired;
}

Monotonic Liveness::unheard_for(const Slot& slot) const {
  return time_.running() - std::max(slot.lease.renewed(), membership_.confirmed(slot.entry->record.home.node));
}

/// Whether the port is closed, and the lease has run out. If the port refuses and no home node can find the crash, a
/// late renewal is enough.
bool Liveness::is_missing(const Slot& slot) const {
  if (!is_closed(slot.port_state()) || !settings_.crash_detection.enabled) return false;
  if (slot.lease_has_run_out() || slot.findings.was_found_dead() || slot.evidence == Evidence::port_closed) return true;
  const bool refused = slot.port_state() == Port::refused;
  if (leases_.is_home(slot)) {
    const bool has_no_peer = settings_.peers > 0 && !membership_.any_linked();
    return refused && has_no_peer && time_.running() >= leases_.late_at(slot);
  }
  const model::LeaseTerms& lease = slot.entry->record.registration->lease;
  const std::chrono::seconds interval(lease.interval_s), duration(lease.duration_s);
  return unheard_for(slot) >= (refused ? late_after(lease) : Monotonic(std::max(duration, interval + failover_time)));
}

/// A node knows that if it is the home, or if the home node no longer exists, as after a restart or a restore.
bool Liveness::is_heartbeat_known_to_miss(const Slot& slot) const {
  if (!slot.is_overdue() || (settings_.peers > 0 && !membership_.any_linked())) return false;
  const bool has_no_home = slot.scopes.home != nullptr && (settings_.peers == 0 || !slot.scopes.home->silent);
  return (leases_.is_home(slot) || has_no_home) &&
         unheard_for(slot) >= late_after(slot.entry->record.registration->lease);
}

Examined Liveness::examine(Slot& slot) {
  const bool has_lease = !is_checked(slot.entry->record);
  if (has_lease) successors_.judge_lease(slot);
  Examined out{&slot, observe(slot), suspects_.status(slot)};
  out.interval =
      has_lease ? std::chrono::seconds(slot.entry->record.registration->lease.interval_s) : checks_.interval(slot);
  out.is_overdue = slot.is_overdue() || (out.seen.monitor == Monitor::none && out.seen.condition >= Condition::missing);
  return out;
}

std::vector<std::vector<Examined>> Liveness::examine_by_service() {
  for (Slot* slot : catalog_.overdue())
    if (!is_checked(slot->entry->record)) suspects_.signal_overdue(*slot);
  std::vector<Slot*> slots = suspects_.review();
  std::erase_if(slots, std::mem_fn(&Slot::is_overdue));
  slots.append_range(catalog_.overdue());
  next_review_ = time_.awake() + review_pause_per_instance * std::ssize(slots);
  show_cleared();

  std::vector<std::vector<Examined>> out;
  boost::unordered_flat_map<const Service*, std::size_t> places;
  for (Slot* slot : slots) {
    const auto [place, is_new] = places.try_emplace(slot->service, out.size());
    (is_new ? out.emplace_back() : out[place->second]).push_back(examine(*slot));
  }
  return out;
}

// --- verdicts

void Liveness::review() {
  std::vector<std::vector<Examined>> services = examine_by_service();
  census_.count_registry(services);
  SilentByService silent;
  unchecked_shown_.clear();
  for (std::vector<Examined>& instances : services) {
    const Census::OfService service = census_.count_service(instances);
    for (Examined& instance : instances) {
      Slot& slot = *instance.slot;
      if (service.has_improved && slot.is_overdue())
        instance.seen.monitor == Monitor::lease ? suspects_.signal_overdue(slot, /*at_once=*/true)
                                                : checks_.hurry(slot);
      const Surroundings around = census_.surroundings(instance, service);
      instance.seen.finding = suspects_.finding(slot, around, service.sampled);
      apply(instance, verdict_on(instance.seen, around));
      const bool is_silent = slot.lateness.doubt() == Doubt::failing && instance.seen.port == Port::silent;
      if (is_silent && slot.would_be_up() && is_own_beside_reserve(slot)) ++silent[*slot.service->name];
      if (instance.probes.is_unchecked && slot.evidence == Evidence::check_short && slot.entry->visible == Status::up &&
          slot.entry->standing.rank == Rank::own)
        ++unchecked_shown_[*slot.service->name];
    }
  }
  tell_reserves(std::move(silent));
}

void Liveness::show_cleared() {
  for (const std::uint64_t key_hash : suspects_.take_cleared()) {
    Slot* slot = catalog_.find_live(key_hash);
    if (slot == nullptr) continue;
    if (!slot->is_overdue())
      records_.set_verdict(*slot, std::nullopt, /*is_hidden=*/false, Doubt::none, Circumstance::none);
    else if (is_checked(slot->entry->record) && !suspects_.has(*slot))
      checks_.hurry(*slot);  // a check that has timed out counts against the instance until it passes
  }
}

void Liveness::apply(const Examined& instance, const Verdict& verdict) {
  Slot& slot = *instance.slot;
  const Observations& seen = instance.seen;
  if (verdict.evidence == Evidence::crashed && seen.condition != Condition::failed)
    return record_crash(slot, seen.finding);
  const bool is_hidden = slot.would_be_up() && verdict.hidden;
  records_.set_verdict(slot, verdict.evidence, is_hidden, instance.is_overdue ? doubt_after(verdict) : Doubt::none,
                       is_hidden ? Circumstance::none : why_shown(instance));
  suspects_.note_verdict(slot, verdict);

  const bool is_hidden_as_missing = seen.monitor == Monitor::none ? verdict.hidden && instance.is_overdue
                                                                  : is_hidden && seen.condition == Condition::missing &&
                                                                        verdict.evidence != Evidence::host_silent;
  if (!is_hidden_as_missing || seen.was_found_dead) return;
  const bool may_fail_with_others = seen.monitor == Monitor::lease && !slot.lease_has_run_out() &&
                                    unheard_for(slot) < instance.interval * 5 / 2 + time_to_probe;
  if (may_fail_with_others || !applies(Guess::hidden_earlier)) return;
  seen.monitor == Monitor::check ? checks_.found_dead(slot) : suspects_.note_death(slot);
}

Circumstance Liveness::why_shown(const Examined& instance) const {
  const Observations& seen = instance.seen;
  if (seen.condition == Condition::missing) return Circumstance::fails_open;
  if (!instance.slot->entry->had_silent_host)
    return seen.condition == Condition::on_time || seen.port == Port::open ? Circumstance::none
                                                                           : Circumstance::judged_anew;
  if (!instance.probes.is_failing) return Circumstance::none;
  return suspects_.finds_dead_hosts() ? Circumstance::fails_open : Circumstance::judged_anew;
}

void Liveness::record_crash(Slot& slot, Finding finding) {
  std::string reason = finding == Finding::refused
                           ? suspects_.reason_of_crash(slot, names_)
                           : "it has ended its connection to " + names_.name(settings_.origin.node) +
                                 ", has not returned within " + std::to_string(Connections::time_to_return.count()) +
                                 " s, and no probe has found its port open";
  Record record = slot.entry->record;
  set_unreachable(record, records_.next_version(record), std::move(reason));
  if (override_value(record) == Status::up) record = records_.edited(record, std::mem_fn(&Draft::uncover_crash));
  records_.modify(slot, std::move(record), Cause::unreachable);
  overrides_.update(slot);
  leases_.recall_failure(slot);
  ports_.crashed(slot);
  suspects_.forget(slot);
  ++crashes_;
}

/// If most of a service's own instances are silent, it would fail open and list them, although its reserve may be known
/// to work. With this count, Standings calls in the reserve, and the census then lets the silent ones be hidden.
void Liveness::tell_reserves(SilentByService silent) {
  if (catalog_.reserves() == 0) return silent_.clear();
  // A check that has timed out for long is recorded as failed. Its instance still counts as silent.
  for (const Slot* slot : checks_.timing_out())
    if (is_unreachable(slot->entry->record) && !awaits_first_check(slot->entry->record) && is_own_beside_reserve(*slot))
      ++silent[*slot->service->name];
  std::erase_if(silent, [this](const auto& item) { return !census_.are_many(item.second); });
  for (const auto& [service, before] : silent_)
    if (!silent.contains(service)) records_.set_silent_own(service, 0);
  for (const auto& [service, now] : silent) records_.set_silent_own(service, now);
  silent_ = std::move(silent);
}

// --- for operators

Evidence Liveness::evidence_for(const Slot& slot) const {
  const Observations seen = observe(slot);
  const bool is_recorded = is_unreachable(slot.entry->record) || seen.monitor != Monitor::none;
  if (slot.evidence && !(seen.condition == Condition::failed && is_recorded)) return *slot.evidence;
  return verdict_on(seen, {}).evidence;
}

TroubledServices Liveness::troubled_services() const {
  struct Counts {
    std::size_t timing_out = 0, silent = 0;
  };
  std::map<std::string_view, Counts> services;
  for (const Slot* slot : checks_.timing_out()) {
    if (slot->entry->standing.rank != Rank::own) continue;
    Counts& counts = services[*slot->service->name];
    if (slot->entry->visible == Status::up) ++counts.timing_out;
    if (is_unreachable(slot->entry->record)) ++counts.silent;
  }
  for (const Slot* slot : catalog_.overdue())
    if (slot->entry->presumed_dead() && slot->entry->standing.rank == Rank::own && observe(*slot).port == Port::silent)
      ++services[*slot->service->name].silent;
  for (const auto& [name, count] : unchecked_shown_)
    if (catalog_.find_service(name) != nullptr) services[name].timing_out += count;
  TroubledServices out;
  for (const auto& [name, counts] : services) {
    const std::size_t up = catalog_.find_service(name)->supply.own_up;
    if (counts.timing_out * 2 > up) out.checks_time_out.emplace_back(name);
    if (up > 0 && counts.silent > up) out.mostly_silent.emplace_back(name);
  }
  return out;
}

}  // namespace muster::core
