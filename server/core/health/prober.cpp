#include "server/core/health/prober.hpp"

#include <algorithm>
#include <chrono>

#include "server/core/health/probe_targets.hpp"

namespace muster::core {
namespace {

/// Each probe needs a file descriptor.
constexpr std::size_t probes_in_flight_max = 1'000;
/// A node that has just caught up would fall behind again by the first probes that have waited.
constexpr Monotonic rest_after_backlog{5'000'000};

}  // namespace

std::optional<ProbeTarget> Prober::target_for(const Slot& slot) const {
  if (!is_unchecked(slot.entry->record)) return allowed_port(slot, settings_);
  const auto host = allowed_host(slot, settings_);
  return host && !slot.probes.spares_port_ ? allowed_port(slot, settings_).value_or(*host) : host;
}

/// The queues also have instances that have ended since, so they need a limit.
bool Prober::request(Slot& slot, Urgency urgency, bool spares_port) {
  std::deque<std::uint64_t>& queue = queues_[std::to_underlying(urgency)];
  if (is_queued(slot, urgency) || is_running(slot) || queue.size() >= settings_.limits.instances) return true;
  slot.probes.spares_port_ = spares_port;
  if (!target_for(slot)) return false;
  slot.probes.urgencies_ |= bit_of(urgency);
  queue.push_back(slot.key_hash);
  ++queued_;
  return true;
}

bool Prober::ping(std::string address) {
  if (queued_ > 0 || !may_begin(Urgency::follow_up)) return false;
  begin(nullptr, {std::move(address)}, Urgency::follow_up);
  return true;
}

void Prober::forget(Slot& slot) {
  slot.probes = {};
  running_slots_.erase(slot.key_hash);
}

bool Prober::has_backlog() const {
  const auto waiting = [this](Urgency urgency) { return queues_[std::to_underlying(urgency)].size(); };
  return waiting(Urgency::crash) + waiting(Urgency::silence) > settings_.crash_detection.probes_per_second;
}

void Prober::pass_time() {
  if (time_.behind()) rests_until_ = time_.awake() + rest_after_backlog;
  const double rate = settings_.crash_detection.probes_per_second;
  const std::chrono::duration<double> passed = time_.awake() - std::exchange(refilled_, time_.awake());
  allowance_ = std::min(rate, allowance_ + rate * passed.count());
}

bool Prober::may_begin(Urgency urgency) const {
  if (urgency == Urgency::crash) return allowance_ >= 1 && running_.size() < probes_in_flight_max;
  const bool can_wait = urgency >= Urgency::first;
  if (time_.behind() || (can_wait && time_.awake() < rests_until_)) return false;
  const double reserved_share = can_wait ? 0.5 : 0.25;
  return allowance_ >= settings_.crash_detection.probes_per_second * reserved_share &&
         static_cast<double>(running_.size()) < probes_in_flight_max * (1 - reserved_share / 2);
}

std::vector<Probe> Prober::take_probes() {
  for (std::size_t queue = 0; queued_ > 0 && queue < queues_.size(); ++queue) begin_queued(static_cast<Urgency>(queue));
  return std::exchange(begun_, {});
}

void Prober::begin_queued(Urgency urgency) {
  std::deque<std::uint64_t>& queue = queues_[std::to_underlying(urgency)];
  for (; !queue.empty() && may_begin(urgency); queue.pop_front(), --queued_) {
    Slot* slot = catalog_.find_live(queue.front());
    if (slot == nullptr || !is_queued(*slot, urgency)) continue;
    slot->probes.urgencies_ = 0;
    if (auto target = target_for(*slot)) begin(slot, std::move(*target), urgency);
  }
}

void Prober::begin(const Slot* slot, ProbeTarget target, Urgency urgency) {
  --allowance_;
  if (!target.is_host()) ++total_;
  Running& running = running_[++last_id_];
  running.outcome = {.target = target, .urgency = urgency, .began = time_.running(), .result = {}};
  begun_.push_back({last_id_, std::move(target), /*is_for_host=*/slot == nullptr || is_checked(slot->entry->record)});
  if (slot == nullptr) return;
  running.key_hash = slot->key_hash;
  running_slots_[slot->key_hash] = last_id_;
}

std::optional<ProbeOutcome> Prober::finish(const Probed& probed) {
  const auto place = running_.find(probed.id);
  if (place == running_.end()) return std::nullopt;
  auto [key_hash, outcome] = std::move(place->second);
  running_.erase(place);
  const bool says_nothing = !probed.tried || (probed.result == ProbeResult::unknown && time_.behind());
  if (!says_nothing) outcome.result = probed.result;
  if (!key_hash) return outcome;
  const auto current = running_slots_.find(*key_hash);
  if (current == running_slots_.end() || current->second != probed.id) return std::nullopt;
  running_slots_.erase(current);
  outcome.slot = catalog_.find_live(*key_hash);
  if (outcome.slot == nullptr || (says_nothing && probed.tried)) return std::nullopt;
  // Only its host counts for an unchecked instance, and a host that refuses is running.
  if (outcome.result == ProbeResult::refused && is_unchecked(outcome.slot->entry->record))
    outcome.result = ProbeResult::connected;
  return outcome;
}

}  // namespace muster::core
