#include <chrono>
#include <map>

#include "server/core/base/guesses.hpp"
#include "server/core/health/crash_detector.hpp"

// Judges instances whose client has ended a connection that it keeps while it runs.
namespace muster::core {
namespace {

/// Most clients are back within three seconds.
constexpr std::chrono::seconds time_to_return{15};
static_assert(time_to_return < KeptConnections::memory);

/// Whether the port is open, or was so at the last probe that had a result.
bool may_be_open(const Slot& slot) {
  return slot.port.state() == Port::open || (slot.port.was_reached() && !slot.port.is_closed());
}

}  // namespace

void CrashDetector::heard_over_kept_connection(const Caller& caller) {
  if (caller.connection != 0) kept_.add(caller, time_.running());
}

/// Nobody renews the lease now, so it is late at once. That also tells the other nodes.
void CrashDetector::departed(Slot& slot, const KeptConnections::End& end) {
  const Record& record = slot.entry->record;
  if (!leases_.is_home(slot) || is_unreachable(record)) return;
  if (departures_.size() < settings_.limits.instances) departures_.push_back({slot.key(), record.home.version, end});
  if (const auto earlier = checks_.find(slot.crash_watch.check_); earlier != checks_.end()) drop(earlier);
  const auto target = target_of(*record.registration->payload, slot.port.is_second());
  if (target) PortWatch::note_caller(slot, calls_from_host_of(Caller{end.address}, *target, settings_.crash_detection));
  if (target && may_connect(slot, *target) && checks_.size() < checks_max) {
    const auto place = check_of(slot, *target);
    place->second.departure = end;
    probe(place, Step::suspected, 1, false);
  }
  leases_.suspect(slot);
}

/// Whether this node would know if a client had registered at another one.
bool CrashDetector::hears_of_returns() const {
  return can_decide() && !leases_.absence().is_isolated();
}

/// After a departure, refusals count although the port has never accepted. But not if the client may only have moved,
/// or a balancer may have restarted: a firewall that refuses this node would then take out all instances.
bool CrashDetector::can_accuse(const Check& check, const Slot& slot) const {
  if (can_accuse(slot)) return true;
  if (!check.departure) return false;
  if (slot.port.was_reached()) return true;
  return hears_of_returns() && (slot.port.is_at_own_address() || !kept_.ended_with_others(*check.departure));
}

void CrashDetector::judge_departures() {
  std::map<const Service*, bool> served;  // one connection may have had thousands of instances of a service
  for (; !departures_.empty() && departures_.front().end.at + time_to_return <= time_.running();
       departures_.pop_front()) {
    const Departure& departure = departures_.front();
    const KeptConnections::End& end = departure.end;
    Slot* slot = records_.find(departure.key);
    if (!slot || !slot->live || slot->entry->record.home.version != departure.home) continue;
    if (slot->crash_watch.connection_ != 0 || slot->lease.renewed() > end.at) continue;  // it has returned
    if (!settings_.crash_detection.enabled || !hears_of_returns()) continue;
    if (is_unreachable(slot->entry->record) || may_be_open(*slot)) continue;
    if (kept_.ended_with_others(end) || leases_.self_preservation().would_preserve(*slot)) continue;
    if (!served.contains(slot->service)) served[slot->service] = records_.catalog().serving(*slot->service) > 0;
    if (!served[slot->service] || !applies(Guess::departure)) continue;
    report_unreachable(*slot, "it has ended its connection to " + names_.name(settings_.origin.node) +
                                  ", has not returned within " + std::to_string(time_to_return.count()) +
                                  " s, and no probe has found its port open");
  }
  kept_.pass_time(time_.running());
}

}  // namespace muster::core
