#include "server/core/health/failure_detector.hpp"

#include "proto/model/payload.hpp"
#include "server/core/base/guesses.hpp"
#include "server/core/health/probe_targets.hpp"

namespace muster::core {
namespace {

bool has_other_port(const Record& before, const Record& now, bool is_second) {
  const auto &old_payload = before.registration->payload, &payload = now.registration->payload;
  if (old_payload == payload) return false;
  if (is_checked(before) != is_checked(now)) return true;
  if (!is_checked(now) && model::begin_alike(*old_payload, *payload)) return false;  // only to save time
  return hash_of_port(before, is_second) != hash_of_port(now, is_second);
}

}  // namespace

void FailureDetector::renew(Slot& slot, const Caller* caller, bool is_registration) {
  if (is_checked(slot.entry->record)) {
    if (is_registration && suspects_.status(slot).is_unchecked) suspects_.note_response(slot);
    return;
  }
  if (is_unreachable(slot.entry->record)) [[unlikely]] {
    ports_.crashed(slot);
    connections_.crashed(slot);
  }
  if (is_registration) {
    registered(slot);
    suspects_.note_response(slot);
  }
  if (caller == nullptr || !settings_.crash_detection.enabled) return leases_.renew(slot, !is_registration);
  const bool is_same_connection = connections_.note_renewal(slot, *caller);
  if (!leases_.is_home(slot) && is_same_connection && has_moved_here(slot, *caller)) leases_.become_home(slot);
  leases_.renew(slot, /*is_heartbeat=*/!is_registration);
  if (!leases_.is_home(slot)) return;
  ports_.learn(slot, caller);
  connections_.follow(slot, *caller);
}

/// Whether the instance itself has sent its last two renewals to this node. A balancer calls from another address, and
/// may choose another node each time.
bool FailureDetector::has_moved_here(const Slot& slot, const Caller& caller) const {
  const Registration& registration = *slot.entry->record.registration;
  if (time_.monotonic() > slot.lease.renewed_here() + late_after(registration.lease)) return false;
  const auto target = target_of(*registration.payload);
  return target && calls_from_host_of(caller, *target, settings_.crash_detection);
}

void FailureDetector::status_set(Slot& slot, const Caller* caller) {
  if (caller == nullptr || !settings_.crash_detection.enabled || !leases_.is_home(slot)) return;
  // Only the address of the instance itself tells whether this node may connect to it.
  if (!slot.other_hosts.is_listed_caller(hash_of_caller(caller))) return;
  ports_.learn(slot, caller);
  connections_.follow(slot, *caller);
}

void FailureDetector::registered(Slot& slot) {
  ports_.registered(slot);
  connections_.registered(slot);
}

void FailureDetector::written(Slot& slot, const Record* before) {
  const Record& record = slot.entry->record;
  if (before != nullptr && has_other_port(*before, record, slot.port.is_second())) ended(slot);
  if (is_checked(record)) return pings_.written(slot);
  // A client that has just discovered the other nodes may report UP to one of them.
  const bool is_up_at_peer = before != nullptr && !should_listen(*before) && slot.connection.id() != 0 &&
                             record.registration->version.origin != settings_.origin;
  if (is_up_at_peer && leases_.is_home(slot) && settings_.crash_detection.enabled) ports_.learn(slot, nullptr);
}

void FailureDetector::ended(Slot& slot) {
  suspects_.forget(slot);
  ports_.forget(slot);
}

void FailureDetector::receive(const Probed& probed) {
  const auto outcome = prober_.finish(probed);
  if (!outcome) return;
  if (outcome->slot == nullptr) return pings_.note(*outcome);
  ports_.note(*outcome);
  census_.note(*outcome);
  suspects_.note(*outcome);
}

void FailureDetector::receive(const HostSilence& event) {
  for (Slot* slot : catalog_.addresses().at(event.address)) {
    if (!event.is_silent)
      suspects_.note_response(*slot);
    else if (applies(Guess::silent_connection))
      suspects_.signal_silence(*slot, time_.running() - silence_at_signal);
  }
}

void FailureDetector::pass_time(bool is_ready) {
  prober_.pass_time();
  ports_.pass_time();
  connections_.pass_time();
  // A slow application may have been reachable while its check waited, so the silence counts from now.
  for (const Key& key : checks_.take_slow(silence_at_signal))
    if (Slot* slot = catalog_.find(key.service, key.id); slot != nullptr && slot->live)
      suspects_.signal_silence(*slot, time_.running());
  // The results of the last signals of a sweep are there in the next tick.
  census_.set_has_probed_all(settings_.peers == 0 && sweeps_.has_swept_own());
  sweeps_.pass_time(is_ready);
  pings_.pass_time();
}

}  // namespace muster::core
