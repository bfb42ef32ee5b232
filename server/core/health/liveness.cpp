#include "server/core/health/liveness.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "server/core/base/guesses.hpp"

namespace muster::core {
namespace {

/// The time between two reviews. It grows with the number of overdue leases, so that they take a small share of a core.
constexpr Monotonic review_pause_min{200'000}, review_pause_per_lease{10};
/// A client needs this long after an interval to give up a silent node, and to renew at another.
constexpr std::chrono::seconds failover_time{7};
/// An instance that lives has responded to a new probe or check by then, and all nodes know it.
constexpr Monotonic second_look{1'500'000};

/// An instance that only SilentHosts hides must be judged as if it were still UP.
bool is_hidden_for_lateness(const Slot& slot) {
  return slot.entry->presumed_dead() && slot.lateness.hides();
}

Doubt doubt_after(const Verdict& verdict) {
  if (verdict.hidden || verdict.evidence == Evidence::service_short || verdict.evidence == Evidence::check_short)
    return Doubt::failing;
  return verdict.evidence == Evidence::not_probed ? Doubt::unknown : Doubt::none;
}

}  // namespace

Observations Liveness::observe(const Slot& slot) const {
  Observations out = is_checked(slot.entry->record) ? checks_.observe(slot) : observe_lease(slot);
  out.port = slot.port.state();
  out.suspicion = slot.lease_is_succeeded ? Suspicion::hides : slot.entry->suspicion;
  out.is_on_silent_host = slot.port.is_on_silent_host();
  out.was_found_dead = slot.port.was_found_dead();
  if (out.sign == Sign::missing && !settings_.self_preservation.enabled) out.sign = Sign::late;
  return out;
}

Observations Liveness::observe_lease(const Slot& slot) const {
  if (is_unreachable(slot.entry->record)) return {.sign = Sign::failed};
  if (!slot.is_overdue()) return {.sign = Sign::on_time};
  if (is_missing(slot) && applies(Guess::closed_port)) return {.sign = Sign::missing};
  if (slot.lease_state() == LeaseState::preserved && slot.port.state() == Port::unknown && !applies(Guess::unprobed))
    return {.sign = Sign::missing};
  const bool is_in_grace = slot.lease.had_grace() && slot.port.state() == Port::open;
  return {.sign = slot.lease_state() == LeaseState::late && !is_in_grace ? Sign::late : Sign::expired};
}

Monotonic Liveness::unheard_for(const Slot& slot) const {
  return time_.running() - std::max(slot.lease.renewed(), membership_.confirmed(slot.entry->record.home.node));
}

/// Whether the port is closed, and the lease has run out. If the port refuses and no home node can find the crash, a
/// late renewal is enough.
bool Liveness::is_missing(const Slot& slot) const {
  if (!slot.port.is_closed() || !settings_.crash_detection.enabled) return false;
  if (slot.lease_has_run_out() || slot.port.was_found_dead() || is_hidden_for_lateness(slot)) return true;
  const bool refused = slot.port.state() == Port::refused;
  if (leases_.is_home(slot)) {
    const bool has_no_witness = settings_.peers > 0 && !membership_.any_linked();
    return refused && has_no_witness && time_.running() >= leases_.late_at(slot);
  }
  const model::LeaseTerms& lease = slot.entry->record.registration->lease;
  const std::chrono::seconds interval(lease.interval_s), duration(lease.duration_s);
  return unheard_for(slot) >= (refused ? late_after(lease) : Monotonic(std::max(duration, interval + failover_time)));
}

/// Whether the port refuses, and the lease is late at a home node that no longer exists, as after a restart or a
/// restore. That node would have reported a crash, which hides an instance even if its service fails open.
bool Liveness::has_crashed_without_home(const Slot& slot) const {
  if (slot.port.state() != Port::refused || leases_.is_home(slot) || slot.scopes.home == nullptr) return false;
  const bool would_hear_heartbeats = settings_.peers == 0 || (membership_.any_linked() && !slot.scopes.home->silent);
  return would_hear_heartbeats && unheard_for(slot) >= late_after(slot.entry->record.registration->lease) &&
         applies(Guess::refusal_without_home);
}

Liveness::Census Liveness::census_of(std::span<Slot* const> overdue, std::size_t all) const {
  Census out{.all = all};
  for (const Slot* slot : overdue) {
    if (!slot->would_be_up() || slot->port_speaks_for_it() || is_doubted_reserve_in_use(*slot->entry)) continue;
    if (slot->port.was_found_dead() || slot->lease_is_succeeded)
      --out.all;
    else if (ports_.awaits_first_result(*slot))
      ++out.undecided;
    else
      ++out.failing;
  }
  return out;
}

/// How a present or recent shortage makes a service fail open.
FailOpen Liveness::fail_open_after(const Shortage& shortage, const Census& now, Monotonic interval) const {
  const Monotonic ago = time_.running() - shortage.at;
  if (ago <= second_look) return shortage.none_served ? FailOpen::none_serves : FailOpen::too_many_fail;
  return now.failing < shortage.failing && ago <= 2 * interval ? FailOpen::too_many_fail : FailOpen::no;
}

void Liveness::review() {
  const SelfPreservationSettings& rules = settings_.self_preservation;
  const Catalog& catalog = records_.catalog();
  const std::vector<Slot*> overdue = catalog.overdue_by_service();
  const Monotonic now = time_.running();
  next_review_ = now + std::max(review_pause_min, review_pause_per_lease * static_cast<int>(overdue.size()));
  for (Slot* slot : overdue) watch(*slot, /*at_once=*/false);
  const Census registry = census_of(overdue, catalog.up() + catalog.presumed_dead());
  if (rules.is_below_floor(registry.failing, registry.all))
    registry_shortage_ = {now, static_cast<std::uint32_t>(registry.failing)};
  for (auto first = overdue.begin(); first != overdue.end();) {
    const auto end = first + static_cast<std::ptrdiff_t>((*first)->service->lease_states.size());
    review_service({first, end}, registry);
    first = end;
  }
  partial_outages_.review();
  last_review_ = now;
}

void Liveness::review_service(std::span<Slot* const> overdue, const Census& registry) {
  const SelfPreservationSettings& rules = settings_.self_preservation;
  Service& service = *overdue.front()->service;
  // A reserve that may not work is no reason to hide the others. One that works makes it needless to fail open.
  const std::size_t doubted_reserves = service.standings ? service.standings->doubted_reserves_in_use() : 0;
  const bool has_sound_reserve = service.standings && service.standings->has_sound_reserve_in_use();
  const Census census = census_of(overdue, service.up() + service.presumed_dead - doubted_reserves);
  const Shortage before = service.shortage;
  const bool none_serves = census.failing == census.all;
  const bool is_short = none_serves || rules.is_below_floor(census.failing, census.all);
  const bool has_improved = before.at == last_review_ && (!is_short || (before.none_served && !none_serves));
  const bool awaits_second_look = before.none_served && time_.running() - before.at <= second_look;
  if (none_serves || (is_short && !awaits_second_look))
    service.shortage = {time_.running(), static_cast<std::uint32_t>(census.failing), none_serves};
  // One late renewal must not bring back the dead. But until its probe has a result, nobody else is presumed dead.
  const std::size_t at_most = census.failing + census.undecided;
  const bool may_be_short = at_most == census.all || rules.is_below_floor(at_most, census.all) ||
                            rules.is_below_floor(registry.failing + registry.undecided, registry.all);
  for (Slot* slot : overdue) {
    const Monotonic interval = watch(*slot, has_improved);
    FailOpen fail_open = std::max(fail_open_after(service.shortage, census, interval),
                                  fail_open_after(registry_shortage_, registry, interval));
    if (may_be_short && !is_hidden_for_lateness(*slot)) fail_open = std::max(fail_open, FailOpen::too_many_fail);
    if (has_sound_reserve && slot->entry->standing.rank == Rank::own) fail_open = FailOpen::no;
    if (fail_open != FailOpen::no && has_crashed_without_home(*slot)) fail_open = FailOpen::no;
    apply(*slot, rules.floor_percent == 100 ? FailOpen::always : fail_open, interval);
  }
}

/// The next review() judges those that are overdue, since that depends on their neighbours.
void Liveness::judge(std::span<Slot* const> slots) {
  for (Slot* slot : slots)
    if (!slot->is_overdue()) apply(*slot, FailOpen::no, Monotonic{0});
}

/// Keeps Slot::port up to date. Returns the interval at which the instance should give a sign of life.
Monotonic Liveness::watch(Slot& slot, bool at_once) {
  if (is_checked(slot.entry->record)) {
    at_once ? checks_.hurry(slot) : checks_.watch(slot);
    return checks_.interval(slot);
  }
  if (settings_.self_preservation.enabled) ports_.watch(slot);
  if (at_once) ports_.probe_by(slot, time_.running());
  return std::chrono::seconds(slot.entry->record.registration->lease.interval_s);
}

void Liveness::apply(Slot& slot, FailOpen fail_open, Monotonic interval) {
  if (!is_checked(slot.entry->record)) successors_.judge_lease(slot);
  const Observations seen = observe(slot);
  const Verdict verdict = verdict_on(seen, fail_open);
  const bool hidden = slot.would_be_up() && verdict.hidden;
  const Doubt doubt = slot.is_overdue() ? doubt_after(verdict) : Doubt::none;
  const bool is_doubt_new = slot.lateness.doubt() != doubt;
  Catalog::set_doubt(slot, doubt);
  Catalog::set_hides(slot, hidden && verdict.evidence != Evidence::host_silent);
  Circumstance circumstance = Circumstance::none;
  if (!hidden && seen.sign != Sign::on_time && seen.port != Port::open)
    circumstance = seen.sign == Sign::missing ? Circumstance::fails_open : Circumstance::judged_anew;
  if (!hidden && slot.entry->had_silent_host && seen.sign != Sign::missing)
    circumstance = why_shown_after_silence(slot);
  records_.presume_dead(slot, hidden, circumstance);
  if (is_doubt_new) records_.show_doubt(slot);
  if (!slot.lateness.hides() || seen.was_found_dead || seen.sign != Sign::missing) return;
  // Leases that fail together become late within one interval. Until then it is open whether this one failed alone.
  if (seen.proof == Proof::lease && !slot.lease_has_run_out() && unheard_for(slot) < interval * 5 / 2 + second_look)
    return;
  if (!applies(Guess::hidden_earlier)) return;
  ports_.found_dead(slot);
  if (seen.proof != Proof::lease) checks_.found_dead(slot);
}

/// If the port is still suspected, its host has not answered: the rule was turned off, or too many others are silent.
Circumstance Liveness::why_shown_after_silence(const Slot& slot) const {
  if (!slot.port.is_suspected()) return Circumstance::none;
  const bool is_rule_off = !settings_.crash_detection.enabled || settings_.crash_detection.silence.count() == 0;
  return is_rule_off ? Circumstance::judged_anew : Circumstance::fails_open;
}

Evidence Liveness::evidence_for(const Slot& slot) const {
  // The last review has decided whether the instance is spared.
  const bool is_spared = slot.entry->is_up_or_idle() || (slot.port.is_on_silent_host() && !slot.lateness.hides());
  return verdict_on(observe(slot), is_spared ? FailOpen::always : FailOpen::no).evidence;
}

TroubledServices Liveness::troubled_services() const {
  struct Counts {
    std::size_t timing_out = 0, silent = 0;
  };
  const Catalog& catalog = records_.catalog();
  std::map<std::string_view, Counts> services;
  for (const Slot* slot : checks_.timing_out()) {
    if (slot->entry->standing.rank != Rank::own) continue;
    Counts& counts = services[*slot->service->name];
    if (slot->entry->visible == Status::up) ++counts.timing_out;
    if (is_unreachable(slot->entry->record)) ++counts.silent;
  }
  for (const Slot* slot : catalog.overdue())
    if (slot->entry->presumed_dead() && slot->port.state() == Port::silent && slot->entry->standing.rank == Rank::own)
      ++services[*slot->service->name].silent;
  TroubledServices out;
  for (const auto& [name, counts] : services) {
    const std::size_t up = catalog.find_service(name)->supply.own_up;
    if (counts.timing_out * 2 > up) out.checks_time_out.emplace_back(name);
    if (up > 0 && counts.silent > up) out.mostly_silent.emplace_back(name);
  }
  return out;
}

}  // namespace muster::core
