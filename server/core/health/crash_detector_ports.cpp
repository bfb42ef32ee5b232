#include <algorithm>
#include <chrono>
#include <utility>

#include "server/core/base/rules.hpp"
#include "server/core/encoding/wall_times.hpp"
#include "server/core/health/crash_detector.hpp"
#include "server/core/values/status_rules.hpp"

// Learns which port of an instance accepts connections, or why none can be probed.
namespace muster::core {
namespace {

/// Behind a proxy, every instance has an obstacle, and each note costs a write and memory on all nodes. Beyond these
/// limits only the home node knows the obstacle.
constexpr std::size_t noted_obstacles_max = 10'000;
constexpr unsigned notes_per_second = 100;
/// After this many first connections in a row without a result of the witness, each further one is a failure.
constexpr std::uint8_t postponements_max = 12;
constexpr Monotonic opening_pause_min{100'000}, opening_pause_max{1'000'000};

}  // namespace

/// Whether the port should be open: the instance reports UP, or an override shows it so.
bool CrashDetector::should_listen(const Record& record) {
  return record.registration->reported == Status::up || status_under(override_value(record), record) == Status::up;
}

bool CrashDetector::may_open() const {
  return probes_.may_begin(Probes::Urgency::first_contact) && checks_.size() < checks_max &&
         time_.running() >= open_from_;
}

/// Connects to the port of an instance that is UP, to learn whether refusals will mean anything. `caller` is null if
/// no request of the instance caused this; an earlier one has then shown whether it calls from its own address.
void CrashDetector::learn_port(Slot& slot, const Caller* caller) {
  CrashWatch& watch = slot.crash_watch;
  if (watch.failures_ >= failures_max || watch.check_ != 0) return;
  const auto target = target_of(*slot.entry->record.registration->payload, slot.port.is_second());
  if (target && caller) PortWatch::note_caller(slot, calls_from_host_of(*caller, *target, settings_.crash_detection));
  if (!should_listen(slot.entry->record)) return;
  const bool allowed = target && may_connect(slot, *target);
  if (!can_decide()) {
    if (allowed)
      ports_.permit(slot, {.second_port = slot.port.is_second(), .own_address = slot.port.is_at_own_address()});
    return;
  }
  if (allowed && !may_open()) return queue_opening(slot);
  watch.queued_ = false;
  if (allowed) return probe(check_of(slot, *target), Step::opening, 1, true);
  watch.failures_ = failures_max;
  if (target)
    set_obstacle(slot, slot.port.is_at_own_address() ? ProbeObstacle::loopback : ProbeObstacle::other_address);
}

/// The queue also has instances that have ended. If it is full, the next renewal tries again.
void CrashDetector::queue_opening(Slot& slot) {
  if (slot.crash_watch.queued_ || queued_.size() >= settings_.limits.instances) return;
  slot.crash_watch.queued_ = true;
  queued_.push_back(slot.key_hash);
}

void CrashDetector::open_queued() {
  for (; !queued_.empty() && can_decide() && may_open(); queued_.pop_front())
    for (Slot* slot : live_slots({&queued_.front(), 1})) {
      const bool waited = slot->crash_watch.queued_;
      slot->crash_watch.queued_ = false;
      if (waited && leases_.is_home(*slot) && slot->crash_watch.open_in_ != round_) learn_port(*slot, nullptr);
    }
}

/// Asks a new witness to connect to the ports that were open before, without waiting for the next renewals.
void CrashDetector::learn_ports_again() {
  while (!to_learn_.empty() && can_decide() && may_open()) {
    const auto place = followed_.find(to_learn_.back());
    if (place != followed_.end())
      for (Slot* slot : live_slots(place->second.sequence()))
        if (leases_.is_home(*slot) && slot->crash_watch.open_in_ != 0 && slot->crash_watch.open_in_ != round_)
          learn_port(*slot, nullptr);
    to_learn_.pop_back();
  }
}

/// The port is open to this node, and the witness has no result. It may have had no allowance left, since several nodes
/// can have the same witness. So this node pauses its first connections, and tries the port again later.
void CrashDetector::postpone_opening(Checks::iterator place, Slot& slot) {
  CrashWatch& watch = slot.crash_watch;
  ++watch.postponements_;
  if (time_.running() >= open_from_) {
    opening_pause_ = std::clamp(opening_pause_ * 2, opening_pause_min, opening_pause_max);
    open_from_ = time_.running() + opening_pause_;
  }
  queue_opening(slot);
  drop(place);
}

void CrashDetector::evaluate_opening(Checks::iterator place, Slot& slot) {
  Check& check = place->second;
  CrashWatch& watch = slot.crash_watch;
  const bool here = check.here == ProbeResult::connected;
  const bool there = check.there == ProbeResult::connected || !witness_ || !applies(Rule::refused_twice);
  if (here && !there && check.there == ProbeResult::unknown && watch.postponements_ < postponements_max)
    return postpone_opening(place, slot);
  check.connected_here = check.connected_here || here;
  if (here) {
    ports_.connected(slot, {.second_port = check.second_port, .own_address = slot.port.is_at_own_address()});
    ports_.tell_peers(slot);
  }
  ProbeObstacle obstacle = ProbeObstacle::none;
  if (here && there) {
    watch.open_in_ = round_;
    watch.postponements_ = 0;
    opening_pause_ = {};
  } else {
    if (auto other = target_of(*slot.entry->record.registration->payload, !check.second_port)) {
      check.second_port = !check.second_port;
      check.target = std::move(*other);
      if (!std::exchange(check.tried_other_port, true)) return probe(place, Step::opening, 1, true);
    }
    ++watch.failures_;
    obstacle = check.connected_here ? ProbeObstacle::closed_to_witness : ProbeObstacle::closed_port;
  }
  const bool has_missed_signal = check.has_missed_signal;
  drop(place);
  set_obstacle(slot, obstacle);
  if (has_missed_signal) suspect(slot);
}

void CrashDetector::set_obstacle(Slot& slot, ProbeObstacle obstacle) {
  if (std::exchange(slot.crash_watch.obstacle_, obstacle) != obstacle)
    slot.crash_watch.obstacle_since_s_ = static_cast<std::uint32_t>(time_.wall_ms() / 1000);
  note_for_peers(slot);
}

/// Writes the obstacle into the record. If too many were written lately, the next renewal does so.
void CrashDetector::note_for_peers(Slot& slot) {
  slot.crash_watch.note_due_ = false;
  const auto stored = field::probe_obstacle.in(slot.entry->record);
  if (stored.value.value_or(ProbeObstacle::none) == slot.crash_watch.obstacle_) return;
  if (!stored.version && (settings_.peers == 0 || records_.catalog().noted_obstacles() >= noted_obstacles_max)) return;
  if (time_.running() - notes_since_ >= std::chrono::seconds(1)) notes_since_ = time_.running(), notes_ = 0;
  slot.crash_watch.note_due_ = notes_ >= notes_per_second;
  if (slot.crash_watch.note_due_) return;
  ++notes_;
  records_.set_field(slot, field::probe_obstacle, slot.crash_watch.obstacle_);
}

NotProbed CrashDetector::not_probed(const Slot& slot) const {
  const Record& record = slot.entry->record;
  const WallMs registered_ms = slot.entry->times.registered_ms;
  if (!settings_.crash_detection.enabled) return {ProbeObstacle::disabled, 0};
  if (const ProbeObstacle obstacle = obstacle_in(*record.registration->payload); obstacle != ProbeObstacle::none)
    return {obstacle, registered_ms};
  const auto [version, stored] = field::probe_obstacle.in(record);
  const NotProbed noted = stored ? NotProbed{*stored, time_of_write(record, version)} : NotProbed{};
  if (!leases_.is_home(slot)) return noted;
  if (!can_decide()) return {ProbeObstacle::no_witness, 0};
  if (slot.crash_watch.queued_ && slot.crash_watch.obstacle_ == ProbeObstacle::none) return {ProbeObstacle::queued, 0};
  if (slot.crash_watch.obstacle_ == noted.obstacle) return noted;
  return {slot.crash_watch.obstacle_, std::max(WallMs{slot.crash_watch.obstacle_since_s_} * 1000, registered_ms)};
}

}  // namespace muster::core
