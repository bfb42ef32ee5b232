#include <algorithm>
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
/// Nodes learn of the same event within this time.
constexpr std::uint32_t same_moment_s = 2;

/// Whether the port is open, or was so at the last probe that had a result.
bool may_be_open(const Slot& slot) {
  const PortEvidence& evidence = slot.evidence;
  return evidence.port == Port::open || (evidence.contact == Contact::made && !evidence.closed());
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
  if (const auto earlier = checks_.find(slot.port.check); earlier != checks_.end()) drop(earlier);
  const auto target = target_of(*record.registration->payload, slot.port.second_port);
  if (target) slot.port.own_address = calls_from_host_of(Caller{end.address}, *target, settings_.crash_detection);
  if (target && may_connect(slot, *target) && checks_.size() < checks_max) {
    const auto place = check_of(slot, *target);
    place->second.departure = end;
    probe(place, Step::suspected, 1, false);
  }
  leases_.suspect(slot);
}

/// Whether this node would know if a client had registered at another one.
bool CrashDetector::hears_of_returns() const {
  return can_decide() && !leases_.self_preservation().isolated();
}

/// After a departure, refusals count although the port has never accepted. But not if the client may only have moved,
/// or a balancer may have restarted: a firewall that refuses this node would then take out all instances.
bool CrashDetector::can_accuse(const Check& check, const Slot& slot) const {
  if (can_accuse(slot)) return true;
  if (!check.departure) return false;
  if (slot.evidence.contact == Contact::made) return true;
  return hears_of_returns() &&
         (slot.port.own_address || kept_.others(*check.departure) != KeptConnections::Others::ended);
}

/// A client that has changed its connection registers the same data as a new incarnation.
void CrashDetector::note_return(const Slot& slot, const Record* before) {
  const Registration& registration = *slot.entry->record.registration;
  if (before && before->registration->incarnation != registration.incarnation && !is_unreachable(*before) &&
      *before->registration->payload == *registration.payload)
    last_return_ = time_.running();
}

/// A balancer with few clients may have only one connection to this node. Its restart then shows at the other nodes.
bool CrashDetector::others_left_elsewhere(const Slot& slot, const KeptConnections::End& end) const {
  if (last_return_ >= end.at - std::chrono::seconds(same_moment_s)) return true;
  return std::ranges::any_of(records_.catalog().overdue(), [&](const Slot* other) {
    return !leases_.is_home(*other) && !is_unreachable(other->entry->record) &&
           other->lease_since_s + same_moment_s >= slot.lease_since_s &&
           other->lease_since_s <= slot.lease_since_s + same_moment_s;
  });
}

void CrashDetector::judge_departures() {
  // One connection may have had thousands of instances, so each question that visits many is asked once.
  std::map<const Service*, bool> served;
  std::map<Monotonic, bool> left_elsewhere;
  const auto remembered = [](auto& answers, const auto& question, const auto& ask) {
    const auto place = answers.find(question);
    return place != answers.end() ? place->second : answers.emplace(question, ask()).first->second;
  };
  for (; !departures_.empty() && departures_.front().end.at + time_to_return <= time_.running();
       departures_.pop_front()) {
    const Departure& departure = departures_.front();
    const KeptConnections::End& end = departure.end;
    Slot* slot = records_.find(departure.key);
    if (!slot || !slot->live || slot->entry->record.home.version != departure.home) continue;
    if (slot->port.connection != 0 || slot->renewed > end.at) continue;  // it has returned
    if (!settings_.crash_detection.enabled || !hears_of_returns()) continue;
    if (is_unreachable(slot->entry->record) || may_be_open(*slot)) continue;
    const KeptConnections::Others others = kept_.others(end);
    if (others == KeptConnections::Others::ended || leases_.self_preservation().would_preserve(*slot)) continue;
    if (others == KeptConnections::Others::none && settings_.peers > 0 && remembered(left_elsewhere, end.at, [&] {
          return others_left_elsewhere(*slot, end) && applies(Guess::left_elsewhere);
        }))
      continue;
    if (!remembered(served, slot->service, [&] { return records_.catalog().serving(*slot->service) > 0; })) continue;
    if (!applies(Guess::departure)) continue;
    report_unreachable(*slot, "it has ended its connection to " + names_.name(settings_.origin.node) +
                                  ", has not returned within " + std::to_string(time_to_return.count()) +
                                  " s, and no probe has found its port open");
  }
  kept_.pass_time(time_.running());
}

}  // namespace muster::core
