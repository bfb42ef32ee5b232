#include "server/core/health/suspects.hpp"

#include <algorithm>
#include <chrono>

#include "server/core/base/guesses.hpp"
#include "server/core/base/rules.hpp"
#include "server/core/encoding/failure_reason.hpp"
#include "server/core/health/probe_targets.hpp"
#include "server/core/values/checked_record.hpp"

namespace muster::core {
namespace {

using namespace std::chrono_literals;
using peer::PortState;

constexpr std::uint32_t probe_period_max_s = 30;
/// A peer that has found a port open probes it again after one period. Its result has arrived this much later.
constexpr Monotonic peer_delay_max = 2s;
constexpr Monotonic report_period = 10s;
/// A kept connection whose client is silent has been closed after this time.
constexpr Monotonic kept_silence_max = 30s;
/// A lease or TTL that is longer than this gets proportionally more patience.
constexpr std::uint32_t usual_lease_s = 90;
/// Pools close idle connections all the time. This keeps the further probes of open ports under 200 a second.
constexpr std::size_t closing_ports_max = 256;

bool has_overdue_lease(const Slot& slot) {
  return slot.is_overdue() && !is_checked(slot.entry->record);
}

Monotonic probe_period(const Slot& slot) {
  return std::chrono::seconds(std::min(slot.entry->record.registration->lease.interval_s, probe_period_max_s));
}

/// One that is drained or idle is watched too, since no further signal would come when it is needed again.
bool may_get_calls(const Slot& slot) {
  const Record& record = slot.entry->record;
  return slot.would_be_up() || (record.registration->reported == Status::up && !is_unreachable(record));
}

/// The duration of the lease, or the shortest TTL of an instance that has no other kind of check.
std::uint32_t term_s(const Record& record) {
  if (!is_checked(record)) return record.registration->lease.duration_s;
  std::uint32_t out = model::Check::span_max_s;
  for (const model::Check& check : checks_of(record))
    if (check.kind != model::CheckKind::none) out = std::min(out, check.is_run() ? 0 : check.interval_s);
  return out == model::Check::span_max_s ? 0 : out;
}

}  // namespace

bool Suspects::finds_dead_hosts() const {
  return settings_.crash_detection.enabled && settings_.crash_detection.silence.count() > 0;
}

/// Returns the case of the instance, or a new one in which failures count after `trusted_for`.
Suspects::Case& Suspects::open(Slot& slot, Monotonic trusted_for) {
  if (Case* known = find(slot); known != nullptr && !has_responded(slot, *known)) return *known;
  const Record& record = slot.entry->record;
  const Case fresh{.probes = Suspect(time_.running() + trusted_for),
                   .since = time_.monotonic(),
                   .home = record.home.version,
                   .is_unchecked = is_unchecked(record)};
  return suspects_.emplace(slot.key_hash, fresh).first->second;
}

void Suspects::end(Slot& slot, std::optional<PortState> report) {
  const auto node = suspects_.extract(slot.key_hash);
  if (!node) return;
  if (report && node.mapped().is_known_to_peers()) ports_.tell_peers(slot, {*report});
  slot.findings = {};
  if (node.mapped().probes.failures() == 0 && !slot.evidence) return;
  cleared_.push_back(slot.key_hash);
  has_news_ = true;
}

/// Ends the case if a heartbeat or a registration is newer than it. This node makes the renewals of a kept connection
/// itself, so they count only after the time in which a silent connection would have been closed.
bool Suspects::has_responded(Slot& slot, const Case& open) {
  const Monotonic age = time_.monotonic() - open.since;
  const Version& home = slot.entry->record.home.version;
  if (home != open.home && home.clock > HybridClock::clock_at(time_.trusted().ms() - age.count() / 1000)) {
    end(slot, std::nullopt);  // the peers get this write too, and their signal may be newer than it
    return true;
  }
  if (!leases_.has_renewed_lately(slot, age) || (slot.connection.is_kept() && age < kept_silence_max)) return false;
  note_response(slot);
  return true;
}

// --- signals and responses

/// If an unchecked instance runs although its pings are lost, they say nothing until one is answered again.
void Suspects::note_response(Slot& slot, bool tells_peers) {
  const bool has_lost_pings = status(slot).is_unchecked && status(slot).is_failing;
  end(slot, tells_peers ? std::optional(PortState::alive) : std::nullopt);
  if (has_lost_pings) ports_.forget(slot);
}

void Suspects::signal_close(Slot& slot, Close how) {
  const Record& record = slot.entry->record;
  if (is_checked(record) || is_unreachable(record) || !should_listen(record)) return;
  const bool is_opening = Prober::is_queued(slot, Urgency::first) || prober_.is_running(slot);
  if (!slot.port.was_reached_since_registration() && !is_opening && how != Close::departure) return;
  Case& known = open(slot);
  known.close = how;
  known.probes.signal_close(time_.running() - (how == Close::unseen ? 1min : 0min));
  known.probes.hurry(Urgency::crash, time_.running());
  advance(slot, known);
}

void Suspects::signal_no_return(Slot& slot) {
  open(slot).has_not_returned = true;
}

void Suspects::signal_silence(Slot& slot, Monotonic since) {
  if (!slot.port.was_reached() || !finds_dead_hosts() || !may_get_calls(slot)) return;
  Case& known = open(slot);
  start_silence(slot, known, since);
  if (known.probes.failures() == 0) known.probes.hurry(Urgency::silence, time_.running());
  advance(slot, known);
}

void Suspects::start_silence(Slot& slot, Case& open, Monotonic since) {
  if (open.probes.has_silence_signal() || !finds_dead_hosts() || !may_get_calls(slot)) return;
  const Monotonic usual(settings_.crash_detection.silence);
  open.probes.signal_silence(since, usual * std::max(term_s(slot.entry->record), usual_lease_s) / usual_lease_s);
  open.since = std::min(open.since, time_.monotonic() - (time_.running() - since));
}

void Suspects::signal_overdue(Slot& slot, bool at_once) {
  if (is_unreachable(slot.entry->record)) return;
  if (!has(slot) && !slot.port.was_reached() && applies(Rule::refusal_after_success)) return;
  Case& known = open(slot);
  if (at_once) known.probes.hurry(Urgency::lease, time_.running());
}

// --- probes

void Suspects::note(const ProbeOutcome& outcome) {
  Slot& slot = *outcome.slot;
  Case* known = find(slot);
  if (known == nullptr) return;
  if (outcome.result == ProbeResult::connected) return note_open(slot, /*is_own_probe=*/true);
  known->probes.note_probe(outcome.result, outcome.began);
  has_news_ = has_news_ || known->probes.was_refused();
  advance(slot, *known);
}

/// The case ends. A new one follows if the lease is overdue, or if the port may be about to close.
void Suspects::note_open(Slot& slot, bool is_own_probe) {
  const Monotonic now = time_.running();
  const Case* known = find(slot);
  const Monotonic closed_at = known != nullptr ? known->probes.closed_at() : never;
  const bool may_be_closing = is_own_probe && known->probes.may_be_closing(now) &&
                              suspects_.size() <= closing_ports_max && applies(Guess::late_refusal);
  const bool is_overdue = has_overdue_lease(slot) && !is_unreachable(slot.entry->record);
  if (is_own_probe && (is_overdue || known->is_known_to_peers())) ports_.tell_peers(slot, {PortState::open});
  end(slot, std::nullopt);
  if (!is_overdue && !may_be_closing) return;
  if (!is_own_probe && !applies(Guess::open_to_peer)) return;
  Case& next = open(slot, is_own_probe ? 0s : probe_period(slot) + peer_delay_max);
  if (is_own_probe) next.probes.note_probe(ProbeResult::connected, now);
  if (may_be_closing) next.probes.signal_close(closed_at);
  if (is_overdue) slot.findings.state_ = Port::open;
}

/// Draws the conclusions from the probes so far, tells the peers, and requests the next probe.
void Suspects::advance(Slot& slot, Case& open, bool repeats_report) {
  Suspect& probes = open.probes;
  PortFindings& findings = slot.findings;
  const bool is_overdue = has_overdue_lease(slot);
  const bool counts = slot.port.was_reached() || open.is_vouched_for;
  if (!is_overdue && !open.is_unchecked) findings = {};
  if (is_overdue && probes.failures() >= (findings.was_found_dead_ ? 1U : 2U))
    findings.state_ = !counts ? Port::unknown : probes.was_refused() ? Port::refused : Port::silent;
  if (is_overdue && counts && probes.failures() > 0 && !probes.is_refusing() && leases_.misses_heartbeat(slot))
    start_silence(slot, open, probes.last_failure());

  const auto due = probes.due_probe(time_.running(), is_overdue ? std::optional(probe_period(slot)) : std::nullopt);
  // An unchecked instance is not hidden because a new firewall rule blocks pings: every second probe is of its port.
  if (due && !prober_.request(slot, *due, /*spares_port=*/probes.failures() % 2 == 0)) {
    if (probes.failures() > 0) probes = Suspect(time_.running());  // the settings have changed
    probes.note_probe(std::nullopt, time_.running());
    findings = {};
  }
  report(slot, open, repeats_report);
}

bool Suspects::goes_on(const Slot& slot, const Case& open) const {
  if (is_unreachable(slot.entry->record)) return false;
  if (has_overdue_lease(slot)) return true;
  if (!may_get_calls(slot) || !settings_.crash_detection.enabled) return false;
  const bool has_results = open.probes.failures() > 0 || !open.probes.was_untried();
  return time_.running() < open.asked_until || (open.has_signal() && has_results);
}

Monotonic Suspects::last_return_of_peer() const {
  Monotonic out = never;
  for (const auto& [node, member] : membership_.members())
    if (member.linked) out = std::max({out, member.returned, member.linked_at});
  return out;
}

std::vector<Slot*> Suspects::review() {
  // At first a peer that returns may lack the records, or wait for their states. So the pauses double from then on.
  const Monotonic now = time_.running(), returned = last_return_of_peer();
  const Monotonic pause = std::clamp(last_repetition_ - returned, Suspect::retry_period, report_period);
  const bool repeats = returned > last_repetition_ || now >= last_repetition_ + pause;
  if (repeats) last_repetition_ = now;
  has_peer_just_returned_ = now - returned <= Membership::time_to_merge;

  std::vector<Slot*> out;
  for (auto next = suspects_.begin(); next != suspects_.end();) {
    const auto place = next++;
    Slot* slot = catalog_.find_live(place->first);
    if (slot == nullptr) {
      suspects_.erase(place);
    } else if (!goes_on(*slot, place->second)) {
      forget(*slot);
    } else if (!has_responded(*slot, place->second)) {
      advance(*slot, place->second, repeats);
      out.push_back(slot);
    }
  }
  has_news_ = false;
  return out;
}

// --- peers

void Suspects::report(const Slot& slot, Case& open, bool repeats) {
  const Suspect& probes = open.probes;
  const bool has_failed = probes.failures() > 0;
  if (!has_failed && !probes.was_untried()) return;
  peer::PortReport report{!has_failed            ? PortState::untried
                          : probes.was_refused() ? PortState::refused
                                                 : PortState::silent};
  report.was_reached = slot.port.was_reached() || open.is_vouched_for;
  const bool counts = report.was_reached || decides_crash(slot, open);
  report.asks = has_failed && counts && (open.has_signal() || has_overdue_lease(slot));
  if (!report.asks && time_.running() >= open.asked_until) return;
  report.hides = open.is_hidden;
  // A peer that was away would otherwise show the instance until its own lease has run out.
  report.is_dead = slot.findings.was_found_dead_ || (open.is_hidden_for_lateness && has_peer_just_returned_);
  report.silent_ms = probes.has_silence_signal() ? 1 : 0;
  if (std::exchange(open.reported, report) == report && !repeats) return;
  if (probes.has_silence_signal())
    report.silent_ms += static_cast<std::uint64_t>((time_.running() - probes.silent_since()) / 1ms);
  ports_.tell_peers(slot, report);
}

void Suspects::receive(const model::Origin& peer, const peer::PortReports& message) {
  has_news_ = true;
  for (const auto& [key, report] : message.reports) {
    Slot* slot = catalog_.find(key.service, key.id);
    if (slot != nullptr && slot->live && report.state == PortState::untried) {
      if (Case* known = find(*slot)) known->probes.note_peer(peer.node, report);
    } else if (slot == nullptr || !slot->live || !ports_.accept(*slot, report)) {
      if (report.asks) ports_.tell_unknown(key);
    } else if (report.state == PortState::open) {
      if (applies(Rule::refused_twice)) note_open(*slot, /*is_own_probe=*/false);
    } else if (report.state == PortState::alive) {
      if (peer == slot->entry->record.home.node) leases_.trust_home(*slot);
      note_response(*slot, /*tells_peers=*/false);
    } else if (report.state != PortState::reached && (report.asks || has(*slot))) {
      receive_failure(peer, *slot, report);
    }
  }
}

void Suspects::receive_failure(const model::Origin& peer, Slot& slot, const peer::PortReport& report) {
  const bool knows_better = report.is_dead && leases_.has_renewed_lately(slot);
  if (knows_better && !status(slot).is_failing) return ports_.tell_peers(slot, {PortState::alive});
  if (is_unreachable(slot.entry->record) || !(may_get_calls(slot) || has_overdue_lease(slot))) {
    if (report.asks) ports_.tell_unknown(slot.key());
    return;
  }
  const Monotonic now = time_.running();
  const bool is_refused = report.state == PortState::refused;
  Case& known = open(slot);
  const bool is_news = known.probes.note_peer(peer.node, report);
  if (!report.asks) return;
  known.asked_until = now + 2 * report_period + peer_delay_max;
  known.is_vouched_for = known.is_vouched_for || report.was_reached;
  const Monotonic silence = std::chrono::milliseconds(report.silent_ms);
  if (report.silent_ms > 0) start_silence(slot, known, now - silence);
  if (has_responded(slot, known)) return;
  if (report.is_dead && !knows_better && slot.port_state() != Port::open && applies(Guess::dead_at_peer))
    note_death(slot);
  const bool is_current = known.probes.failures() > 0 && now - known.probes.last_failure() <= peer_delay_max;
  if (is_news && !is_current) known.probes.hurry(is_refused ? Urgency::crash : Urgency::silence, now);
  advance(slot, known, /*repeats_report=*/is_news);
}

// --- findings

/// After its restart, a node stands in for its earlier boot.
bool Suspects::decides_crash(const Slot& slot, const Case& open) const {
  const Record& record = slot.entry->record;
  if (record.home.node.node != settings_.origin.node || !should_listen(record)) return false;
  if (open.probes.closed_at() == never && time_.running() < leases_.late_at(slot)) return false;
  if (slot.port.was_reached_since_registration() || !applies(Rule::refusal_after_success)) return true;
  // A client behind a balancer may only have lost that, and a firewall may always have refused this node.
  const bool hears_of_returns = !leases_.absence().is_isolated();
  return open.close == Close::departure &&
         (slot.port.was_reached() || (slot.port.is_at_own_address() && hears_of_returns));
}

/// A peer that runs but has no link to this node cannot be asked, and may reach the instance.
bool Suspects::do_all_peers_confirm(const Case& open) const {
  if (settings_.peers > 1 && membership_.isolated(settings_.peers, time_.running()) && !membership_.all_have_ended())
    return false;
  return std::ranges::all_of(membership_.members(), [&](const auto& item) {
    const auto& [node, member] = item;
    return member.left || !membership_.is_reachable(node, time_.running()) || open.probes.is_confirmed_by(node);
  });
}

bool Suspects::any_fails() const {
  return std::ranges::any_of(suspects_, [](const auto& item) { return item.second.probes.failures() > 0; });
}

ProbeStatus Suspects::status(const Slot& slot) const {
  const Case* known = find(slot);
  if (known == nullptr) return {};
  const Suspect& probes = known->probes;
  ProbeStatus out{.is_failing = probes.failures() > 0 || known->is_hidden,
                  .is_unchecked = known->is_unchecked,
                  .first_failure = probes.first_failure()};
  out.is_refused = probes.was_refused() && decides_crash(slot, *known);
  out.is_only_refused = out.is_refused && known->close == Close::unseen;
  if (slot.findings.was_found_dead_ || !finds_dead_hosts()) return out;
  if (known->is_hidden || probes.is_hidden_at_peer())
    out.needs_sample_since = never;
  else if (probes.has_silence_signal() && out.is_failing && !probes.is_refusing())
    out.needs_sample_since = probes.first_failure();
  return out;
}

Monotonic Suspects::silence_of_unchecked(const Slot& slot) const {
  const Case* known = find(slot);
  if (known == nullptr || !known->is_unchecked || !finds_dead_hosts() || known->probes.failures() == 0) return {};
  const bool is_confirmed = slot.findings.was_found_dead_ || do_all_peers_confirm(*known);
  return is_confirmed && known->probes.has_silence_signal() ? time_.running() - known->probes.silent_since() : 0s;
}

Finding Suspects::finding(const Slot& slot, const Surroundings& around, Monotonic began) {
  Case* known = find(slot);
  if (known == nullptr || !settings_.crash_detection.enabled) return Finding::none;
  Suspect& probes = known->probes;
  probes.note_sample(around.majority, began, time_.running());
  const bool needs_peer = (settings_.peers > 0 || membership_.any_linked()) && applies(Rule::refused_twice);
  const bool is_late = time_.running() >= leases_.late_at(slot);
  if (around.may_be_firewalled && around.majority == Majority::fails) known->firewalled_at = time_.running();
  const bool is_current = is_late || probes.last_failure() >= known->firewalled_at;
  if (is_current && probes.shows_crash(needs_peer, is_late) && decides_crash(slot, *known)) return Finding::refused;
  const Port port = slot.port_state();
  const bool may_be_open = port == Port::open || (slot.port.was_reached() && !is_closed(port));
  if (known->has_not_returned && !may_be_open) return Finding::departed;

  if (!status(slot).needs_sample_since) return Finding::none;
  const bool follows_peer = probes.is_hidden_at_peer() && around.majority == Majority::responds &&
                            (probes.failures() > 0 || probes.was_untried());
  if (known->is_hidden || follows_peer) return Finding::still_silent;
  return probes.shows_dead_host() && do_all_peers_confirm(*known) ? Finding::silent : Finding::none;
}

std::string Suspects::reason_of_crash(const Slot& slot, const NodeNames& names) const {
  const Suspect& probes = find(slot)->probes;
  std::string nodes = names.name(settings_.origin.node);
  if (const auto peer = probes.confirming_peer()) nodes += " and " + names.name(*peer);
  return core::reason_of_crash(port_of(slot.entry->record, slot.port.is_second())->text(), !probes.is_refusing(),
                               nodes);
}

void Suspects::note_verdict(Slot& slot, const Verdict& verdict) {
  Case* known = find(slot);
  if (known == nullptr) return;
  known->is_hidden = verdict.evidence == Evidence::host_silent;
  known->is_hidden_for_lateness = verdict.evidence == Evidence::port_closed;
  report(slot, *known, /*repeats=*/false);
}

void Suspects::note_death(Slot& slot) {
  if (!is_checked(slot.entry->record)) leases_.recall_failure(slot);
  if (!has_overdue_lease(slot) && !is_unchecked(slot.entry->record)) return;
  if (is_unreachable(slot.entry->record)) return;
  Case& known = open(slot);
  if (known.is_unchecked) start_silence(slot, known, time_.running() - 24h);  // after a start, the time is unknown
  slot.findings.was_found_dead_ = true;
}

std::vector<const Slot*> Suspects::hidden() const {
  std::vector<const Slot*> out;
  for (const auto& [key_hash, open] : suspects_)
    if (const Slot* slot = catalog_.find_live(key_hash); slot && (open.is_hidden || slot->findings.was_found_dead_))
      out.push_back(slot);
  return out;
}

}  // namespace muster::core
