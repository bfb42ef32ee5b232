#include "server/core/health/crash_detector.hpp"

#include <algorithm>

#include "server/core/base/guesses.hpp"
#include "server/core/base/rules.hpp"
#include "server/core/encoding/failure_reason.hpp"
#include "server/core/values/checked_record.hpp"

namespace muster::core {
namespace {

/// Attempts of each node before an instance is unreachable. A process that restarts quickly is back by then.
constexpr unsigned attempts_to_decide = 3;
/// If more instances renew over one connection, it is that of a proxy, and its end says nothing about them.
constexpr std::size_t keys_per_connection = 64;
/// A kept connection belongs to one process, however many instances that has.
constexpr std::size_t keys_per_kept_connection = 20'000;
/// Longer than the attempts take at a node that responds.
constexpr Monotonic results_max{3'000'000};
/// A process that is being killed may accept one more connection, and reset it. That ends a probe within this time.
constexpr Monotonic reset_within{100'000};
/// After so many connections with one request each, their end is no signal.
constexpr unsigned short_connections_max = 3;
/// Nor is the end of such a connection right after its response.
constexpr Monotonic closes_after_response{250'000};
constexpr Monotonic until_allowance{100'000};
constexpr Monotonic probe_pause_min{1'000'000}, probe_pause_max{30'000'000};
/// A port may close after the connection, as when a wrapper is killed and its child follows. So an open port is probed
/// again after pauses that double between these two, which makes four probes in six seconds.
constexpr Monotonic pause_after_close_min{400'000}, pause_after_close_max{3'200'000};
/// Pools close idle connections all the time. This keeps those further probes under 200 a second.
constexpr std::size_t checks_after_close_max = 256;

}  // namespace

CrashDetector::CrashDetector(const Settings& settings, const RunningTime& time, const Membership& membership,
                             const NodeNames& names, Outbox& outbox, Records& records, Leases& leases,
                             Overrides& overrides, Probes& probes, PortWatch& ports)
    : settings_(settings),
      time_(time),
      membership_(membership),
      names_(names),
      outbox_(outbox),
      records_(records),
      leases_(leases),
      overrides_(overrides),
      probes_(probes),
      ports_(ports) {}

// --- signals

void CrashDetector::renewed(Slot& slot, const Caller* caller, bool registered) {
  CrashWatch& watch = slot.crash_watch;
  if (slot.port.is_suspected()) [[unlikely]]
    ports_.note_heartbeat(slot, /*is_from_client=*/registered || caller == nullptr || !caller->keeps_connection);
  if (registered) {
    CrashWatch fresh;  // some clients register instead of renewing, which must not hide since when an obstacle lasts
    fresh.obstacle_ = watch.obstacle_;
    fresh.obstacle_since_s_ = watch.obstacle_since_s_;
    fresh.postponements_ = watch.postponements_;
    fresh.queued_ = watch.queued_;
    fresh.short_connections_ = watch.short_connections_;
    watch = fresh;
    PortWatch::note_caller(slot, /*is_at_own_address=*/false);
  }
  if (!caller || !settings_.crash_detection.enabled || is_checked(slot.entry->record)) return;
  if (watch.check_ != 0) end_waiting(slot);
  const bool again = caller->connection != 0 && watch.connection_ == caller->connection;
  watch.connection_ = caller->connection;
  watch.keeps_connections_ = watch.keeps_connections_ || again || caller->keeps_connection;
  watch.followed_ = watch.followed_ && again;
  if (!leases_.is_home(slot)) {
    if (!again || !has_moved_here(slot, *caller)) return;
    leases_.become_home(slot);
  }
  if (watch.note_due_) note_for_peers(slot);
  if (watch.open_in_ != round_) learn_port(slot, caller);
  if (!watch.followed_) follow(slot, *caller);
}

void CrashDetector::follow(Slot& slot, const Caller& caller) {
  const CrashWatch& watch = slot.crash_watch;
  if (caller.connection == 0 || (!watch.keeps_connections_ && watch.short_connections_ == short_connections_max))
    return;
  if (watch.open_in_ != round_ && watch.check_ == 0 && !watch.queued_ && !caller.keeps_connection &&
      should_listen(slot.entry->record))
    return;
  auto& keys = followed_[caller.connection];
  slot.crash_watch.followed_ = keys.size() < (caller.keeps_connection ? keys_per_kept_connection : keys_per_connection);
  if (slot.crash_watch.followed_) keys.insert(slot.key_hash);
}

/// Drops the check of this instance if it is waiting for its next probe. An instance has only one check at a time, so
/// the old one would hide a new crash for up to 30 seconds.
void CrashDetector::end_waiting(const Slot& slot) {
  const auto place = checks_.find(slot.crash_watch.check_);
  if (place != checks_.end() && place->second.step == Step::waiting) drop(place);
}

void CrashDetector::became_home(Slot& slot, const Caller* caller) {
  if (!caller || !settings_.crash_detection.enabled) return;
  if (slot.crash_watch.open_in_ != round_) learn_port(slot, caller);
  if (!slot.crash_watch.followed_ && slot.crash_watch.connection_ == caller->connection) follow(slot, *caller);
}

void CrashDetector::status_set(Slot& slot, const Caller* caller) {
  // Only the address of the instance itself tells whether this node may connect to it.
  if (!caller || !leases_.is_home(slot) || !slot.other_hosts.is_listed_caller(hash_of_caller(caller))) return;
  if (!slot.crash_watch.followed_) slot.crash_watch.connection_ = caller->connection;
  became_home(slot, caller);
}

/// Whether the instance itself has sent its last two renewals to this node. A balancer calls from another address, and
/// may choose another node each time.
bool CrashDetector::has_moved_here(const Slot& slot, const Caller& caller) const {
  const Registration& registration = *slot.entry->record.registration;
  const Monotonic interval = std::chrono::seconds(registration.lease.interval_s);
  if (time_.monotonic() > slot.lease.renewed_here() + interval * 3 / 2) return false;
  const auto target = target_of(*registration.payload);
  return target && calls_from_host_of(caller, *target, settings_.crash_detection);
}

std::vector<Slot*> CrashDetector::live_slots(std::span<const std::uint64_t> hashes) const {
  std::vector<Slot*> out;
  for (const std::uint64_t hash : hashes)
    for (Slot* slot : records_.catalog().tree().leaf(ContentTree::leaf_of(hash)))
      if (slot->key_hash == hash) out.push_back(slot);
  return out;
}

void CrashDetector::connection_closed(std::uint64_t connection, bool by_client) {
  const auto end = kept_.has(connection) ? std::optional(kept_.remove(connection, time_.running())) : std::nullopt;
  const auto place = followed_.find(connection);
  if (place == followed_.end()) return;
  const KeyHashes keys = std::move(place->second);
  followed_.erase(place);
  if (!by_client) return;
  for (Slot* slot : live_slots(keys.sequence()))
    if (slot->crash_watch.connection_ == connection) {
      slot->crash_watch.connection_ = 0;
      if (!slot->crash_watch.keeps_connections_ && slot->crash_watch.short_connections_ < short_connections_max)
        ++slot->crash_watch.short_connections_;
      if (!slot->crash_watch.keeps_connections_ && time_.running() - slot->lease.renewed() < closes_after_response)
        continue;
      end ? departed(*slot, *end) : suspect(*slot);
    }
}

void CrashDetector::port_refuses(Slot& slot) {
  slot.crash_watch.open_in_ = 0;
  slot.crash_watch.short_connections_ = 0;
  slot.crash_watch.failures_ = failures_max - 1;
}

void CrashDetector::suspect(Slot& slot) {
  end_waiting(slot);
  if (const auto running = checks_.find(slot.crash_watch.check_); running != checks_.end())
    running->second.has_missed_signal = true;
  if (const auto place = begin_check(slot); place != checks_.end()) probe(place, Step::suspected, 1, false);
}

/// Whether refusals mean anything: this node and the witness have connected to the port before.
bool CrashDetector::can_accuse(const Slot& slot) const {
  return can_decide() && (slot.crash_watch.open_in_ == round_ || !applies(Rule::refusal_after_success));
}

/// Whether the settings allow connections to this target of the instance. They may have changed since the first one.
bool CrashDetector::may_connect(const Slot& slot, const ProbeTarget& target) const {
  const Caller caller{slot.port.is_at_own_address() ? target.address : std::string()};
  return settings_.crash_detection.enabled && may_probe(target, caller, settings_.crash_detection);
}

// --- checks

/// Returns the end if the instance must not be suspected.
CrashDetector::Checks::iterator CrashDetector::begin_check(Slot& slot) {
  const Record& record = slot.entry->record;
  if (!slot.live || !leases_.is_home(slot) || !can_accuse(slot) || slot.crash_watch.check_ != 0 ||
      is_unreachable(record) || !should_listen(record) || checks_.size() >= checks_max)
    return checks_.end();
  const auto target = target_of(*record.registration->payload, slot.port.is_second());
  return target && may_connect(slot, *target) ? check_of(slot, *target) : checks_.end();
}

CrashDetector::Checks::iterator CrashDetector::check_of(Slot& slot, ProbeTarget target) {
  slot.crash_watch.check_ = probes_.next_id();
  Check check;
  check.key = slot.key();
  check.since = time_.running();
  check.target = std::move(target);
  check.second_port = slot.port.is_second();
  return checks_.emplace(slot.crash_watch.check_, std::move(check)).first;
}

/// Returns null if the check is obsolete, because the instance has ended, moved or registered again, or because the
/// settings have changed.
Slot* CrashDetector::slot_of(const Checks::value_type& item) const {
  Slot* slot = records_.find(item.second.key);
  const bool current = slot && slot->live && slot->crash_watch.check_ == item.first && leases_.is_home(*slot);
  return current && may_connect(*slot, item.second.target) ? slot : nullptr;
}

void CrashDetector::drop(Checks::iterator place) {
  if (Slot* slot = records_.find(place->second.key); slot && slot->crash_watch.check_ == place->first)
    slot->crash_watch.check_ = 0;
  checks_.erase(place);
}

/// Begins the next step of a check. It gets a new id, so that delayed results of earlier steps are ignored.
void CrashDetector::probe(Checks::iterator place, Step step, unsigned attempts, bool ask_witness) {
  Slot& slot = *records_.find(place->second.key);
  auto node = checks_.extract(place);
  const std::uint64_t id = node.key() = slot.crash_watch.check_ = probes_.next_id();
  Check& check = node.mapped();
  check.here.reset();
  check.there.reset();
  // Once a suspicion has had its first probe, it is decided. Otherwise many of them could prevent every decision.
  if (step == Step::suspected && !probes_.may_begin(Probes::Urgency::suspected_crash)) {
    check.step = Step::queued;
    check.due = time_.running() + until_allowance;
  } else {
    check.step = step;
    check.due = time_.running() + results_max;
    probes_.begin({id, check.target, attempts});
    if (!ask_witness || !witness_ || !applies(Rule::refused_twice))
      check.there = ProbeResult::refused;  // nobody else is asked, so this node decides
    else
      outbox_.send(*witness_,
                   peer::ProbeRequest{id, check.key, static_cast<std::uint8_t>(attempts), check.second_port});
  }
  checks_.insert(std::move(node));
}

/// After a departure, the port may be open for the first time.
void CrashDetector::note_result(const Check& check, Slot& slot, ProbeResult result) {
  if (check.departure && result == ProbeResult::connected)
    ports_.connected(slot, {.second_port = check.second_port, .own_address = slot.port.is_at_own_address()});
  ports_.note(slot, result);
}

void CrashDetector::receive(const Probed& probed) {
  if (const auto asked = for_peers_.find(probed.id); asked != for_peers_.end()) {
    const auto& [peer, request, target] = asked->second;
    if (membership_.linked(peer)) outbox_.send(peer, peer::ProbeResponse{request.id, probed.result});
    Slot* slot = probed.result == ProbeResult::connected ? records_.find(request.key) : nullptr;
    if (slot && slot->live && target_of(*slot->entry->record.registration->payload, request.second_port) == target) {
      // Outside the allowed networks, the home node asks only about instances that call from their own address.
      const bool own_address =
          slot->port.is_at_own_address() || !may_probe(target, Caller{}, settings_.crash_detection);
      ports_.connected(*slot, {.second_port = request.second_port, .own_address = own_address});
    }
    for_peers_.erase(asked);
  } else if (const auto place = checks_.find(probed.id); place != checks_.end()) {
    place->second.here = probed.result;
    if (probed.result == ProbeResult::refused)
      place->second.was_refused = true;
    else if (probed.result == ProbeResult::connected || !probed.tried || time_.behind())
      place->second.was_refused = false;
    if (Slot* slot = slot_of(*place); slot && probed.tried && place->second.step != Step::opening)
      note_result(place->second, *slot, probed.result);
    evaluate(place);
  }
}

void CrashDetector::receive(const model::Origin& peer, const peer::ProbeResponse& response) {
  const auto place = checks_.find(response.id);
  if (place == checks_.end() || peer != witness_) return;
  place->second.there = response.result;
  evaluate(place);
}

/// The home node has checked that the instance calls from this address. So only the rule for loopback is left.
void CrashDetector::receive(const model::Origin& peer, const peer::ProbeRequest& request) {
  const Slot* slot = records_.find(request.key);
  const auto target =
      slot && slot->live ? target_of(*slot->entry->record.registration->payload, request.second_port) : std::nullopt;
  const CrashDetectionSettings& rules = settings_.crash_detection;
  const bool opening = request.attempts < attempts_to_decide;
  // The peer waits, so it comes before the first contacts of this node. They would otherwise leave it nothing.
  const bool allowed = probes_.may_begin(opening ? Probes::Urgency::overdue_lease : Probes::Urgency::suspected_crash);
  if (!target || !rules.enabled || !allowed || for_peers_.size() >= checks_max ||
      !may_probe(*target, Caller{target->address}, rules))
    return outbox_.send(peer, peer::ProbeResponse{request.id, ProbeResult::unknown});
  const std::uint64_t id = probes_.next_id();
  for_peers_[id] = {peer, request, *target};
  probes_.begin({id, *target, std::min<unsigned>(request.attempts, attempts_to_decide)});
}

// --- decisions

void CrashDetector::evaluate(Checks::iterator place) {
  Slot* slot = slot_of(*place);
  if (!slot) return drop(place);
  Check& check = place->second;
  const bool complete = check.here && check.there;
  const bool connected = check.here == ProbeResult::connected;
  switch (check.step) {
    case Step::opening:
      if (complete) evaluate_opening(place, *slot);
      return;
    case Step::suspected:
      if (connected) return probe_again_later(place, *slot);
      if (!check.was_refused && time_.running() - check.since < reset_within &&
          !std::exchange(check.has_repeated, true))
        return probe(place, Step::suspected, 1, false);
      leases_.suspect(*slot);
      return probe(place, Step::deciding, attempts_to_decide, true);
    case Step::deciding:
      if (complete || connected) evaluate_decision(place, *slot);
      return;
    case Step::queued:
    case Step::waiting:
      return;
  }
}

void CrashDetector::evaluate_decision(Checks::iterator place, Slot& slot) {
  Check& check = place->second;
  if (check.there == ProbeResult::connected) check.was_refused = false;
  if (!check.was_refused) return probe_again_later(place, slot);
  if (check.here != ProbeResult::refused || check.there == ProbeResult::refused) return decide(place, slot);
  // Only this node is refused. Either a firewall does that, or the address has vanished just now.
  if (!std::exchange(check.has_repeated, true)) return probe(place, Step::deciding, 1, true);
  probe_again_later(place, slot);
}

/// Those that were found dead earlier do not count. A firewall may refuse instances one by one, so such a finding is
/// certain only after an interval without a renewal. But it does not make an address vanish.
bool CrashDetector::do_many_fail_with(const Slot& slot, bool has_vanished) const {
  if (!leases_.self_preservation().would_preserve(slot) || !applies(Rule::many_refusals_wait)) return false;
  std::size_t together = 0;
  return std::ranges::any_of(records_.catalog().overdue(), [&](const Slot* other) {
    const Record& record = other->entry->record;
    const bool is_certain = has_vanished || time_.wall_ms() / 1000 > WallMs{other->lateness.since_s()} +
                                                                         record.registration->lease.interval_s;
    if (other->port.was_found_dead() || (is_unreachable(record) && is_certain)) return false;
    return ++together >= settings_.self_preservation.failing_min;
  });
}

void CrashDetector::decide(Checks::iterator place, Slot& slot) {
  if (slot.lease.renewed() > place->second.since) return drop(place);  // it runs, whatever its port does
  if (!can_accuse(place->second, slot)) return drop(place);            // the witness has changed meanwhile
  if (!applies(Guess::refusal)) return drop(place);
  const bool has_vanished = place->second.here != ProbeResult::refused;
  if (time_.running() < leases_.late_at(slot) && do_many_fail_with(slot, has_vanished) && applies(Guess::many_refusals))
    return probe_again_later(place, slot);
  std::string nodes = names_.name(settings_.origin.node);
  if (witness_) nodes += " and " + names_.name(witness_->node);
  report_unreachable(slot, reason_of_crash(place->second.target.text(), has_vanished, nodes));
}

/// The suspicion is not confirmed. The port is probed again while the next renewal is late, and for a few seconds after
/// a connection has closed.
void CrashDetector::probe_again_later(Checks::iterator place, Slot& slot) {
  Check& check = place->second;
  const bool may_be_closing = check.here == ProbeResult::connected && slot.lease.renewed() <= check.since &&
                              check.pause < pause_after_close_max && checks_.size() <= checks_after_close_max &&
                              applies(Guess::late_refusal);
  if (!slot.is_overdue() && !may_be_closing) return drop(place);
  check.step = Step::waiting;
  const Monotonic interval = std::chrono::seconds(slot.entry->record.registration->lease.interval_s);
  const Monotonic pause_min = !slot.is_overdue() ? pause_after_close_min : probe_pause_min;
  check.pause = std::max(pause_min, std::min({check.pause * 2, interval, probe_pause_max}));
  check.due = time_.running() + check.pause;
  if (!check.departure && !may_be_closing) check.due = std::max(check.due, leases_.late_at(slot));
}

void CrashDetector::report_unreachable(Slot& slot, std::string reason) {
  Record record = slot.entry->record;
  set_unreachable(record, records_.next_version(record), std::move(reason));
  if (override_value(record) == Status::up) record = records_.edited(record, std::mem_fn(&Draft::uncover_crash));
  records_.modify(slot, std::move(record), Cause::unreachable);
  overrides_.update(slot);
  leases_.suspect(slot);
  ++found_unreachable_;
  port_refuses(slot);
  if (const auto place = checks_.find(slot.crash_watch.check_); place != checks_.end()) drop(place);
}

// --- time

void CrashDetector::pass_time() {
  const Monotonic now = time_.running();
  if (!witness_ || !membership_.linked(*witness_)) choose_witness();
  learn_ports_again();
  open_queued();
  make_room();
  judge_departures();
  std::vector<std::uint64_t> due;
  for (const auto& [id, check] : checks_)
    if (check.due <= now) due.push_back(id);
  for (const std::uint64_t id : due)
    if (const auto place = checks_.find(id); place != checks_.end()) resume(place);
}

/// Instances may be late for a day. If they are many, their checks end, so that new crashes are found.
void CrashDetector::make_room() {
  for (auto place = checks_.begin(); place != checks_.end() && checks_.size() > checks_max / 2;)
    if (const auto oldest = place++; oldest->second.step == Step::waiting) drop(oldest);
}

/// Continues a check that has waited until now, or that got no results in time.
void CrashDetector::resume(Checks::iterator place) {
  Slot* slot = slot_of(*place);
  if (!slot) return drop(place);
  const Check& check = place->second;
  if (check.step == Step::queued) return probe(place, Step::suspected, 1, false);
  if (check.step == Step::waiting) {
    if ((!slot->is_overdue() && slot->lease.renewed() > check.since) || !can_accuse(check, *slot)) return drop(place);
    return probe(place, Step::suspected, 1, false);
  }
  if (!check.there) choose_witness();
  drop(place);
}

/// Chooses the next linked node. It must connect to all ports before its refusals count.
void CrashDetector::choose_witness() {
  std::optional<model::Origin> first, next;
  for (const auto& [node, member] : membership_.members()) {
    if (!member.linked) continue;
    if (!first) first = member.origin;
    if (!next && witness_ && node > witness_->node) next = member.origin;
  }
  if (!next) next = first;
  if (next == witness_) return;
  witness_ = next;
  ++round_;
  to_learn_.clear();
  for (const auto& [connection, keys] : followed_) to_learn_.push_back(connection);
}

}  // namespace muster::core
