#include "server/core/health/failed_majorities.hpp"

#include <algorithm>
#include <chrono>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

#include "server/core/values/checked_record.hpp"
#include "server/core/values/write_times.hpp"

namespace muster::core {
namespace {

constexpr Monotonic majority_review_period{1'000'000};
constexpr WallMs failure_memory_ms = WallMs{24} * 3600 * 1000;
constexpr std::chrono::minutes memory_after_tombstones{50};
/// Spring reports DOWN when it stops, and deregisters a few seconds later.
constexpr WallMs shutdown_ms = 10'000;

/// When the record shows that the instance has failed. It may be live or not.
std::optional<WallMs> recorded_failure_ms(const Record& record, WallMs now_ms) {
  if (is_unreachable(record)) return time_of_write(record, record.unreachable->version);
  if (record.registration->reported != Status::down) return std::nullopt;
  const WallMs since_ms = reported_since(record);
  return now_ms - since_ms >= shutdown_ms ? std::optional(since_ms) : std::nullopt;
}

/// A silent instance that is UP because its service fails open may still work, so only a refusal counts.
std::optional<WallMs> failure_ms_of_live(const Slot& slot, WallMs now_ms) {
  if (const auto recorded_ms = recorded_failure_ms(slot.entry->record, now_ms)) return recorded_ms;
  if (slot.entry->presumed_dead()) return WallMs{slot.entry->presumed_dead_s} * 1000;
  if (slot.lateness.doubt() != Doubt::failing || slot.port_state() != Port::refused) return std::nullopt;
  return WallMs{slot.lateness.since_s()} * 1000;
}

/// Without a recorded failure, it is the time at which the first heartbeat was missing.
WallMs failure_ms_of_evicted(const Record& record, WallMs now_ms) {
  const WallMs evicted_ms = time_of_write(record, record.tombstone->evicted);
  const model::LeaseTerms& lease = record.registration->lease;
  const WallMs overdue_ms = is_checked(record) ? 0 : (WallMs{lease.duration_s} - WallMs{lease.interval_s}) * 1000;
  return recorded_failure_ms(record, now_ms).value_or(evicted_ms - overdue_ms);
}

/// The drained own instances of a service. Drains call in no reserve. But once they have sent all calls to it, the
/// first instance that returns or is replaced must not get them all.
struct Evacuation {
  std::size_t drained = 0;
  bool is_whole = false;  ///< each instance that is UP has started since the last drain

  static Evacuation of(const Catalog& catalog_, const Service& service) {
    Evacuation out;
    WallMs last_drain_ms = 0, first_up_ms = std::numeric_limits<WallMs>::max();
    for (const Slot* slot : catalog_.live_slots_of(service)) {
      const Entry& entry = *slot->entry;
      const auto& drain = entry.record.override_;
      if (entry.standing.rank != Rank::own) continue;
      if (entry.visible == Status::up) first_up_ms = std::min(first_up_ms, entry.times.up_since_ms);
      if (!drain || drain->value != Status::out_of_service) continue;
      ++out.drained;
      last_drain_ms = std::max(last_drain_ms, time_of_write(entry.record, drain->version));
    }
    out.is_whole = first_up_ms > last_drain_ms;
    return out;
  }
};

/// The times at which instances began to work and failed.
class WorkingTimes {
 public:
  void add(const Entry& entry, std::optional<WallMs> failed_ms) {
    if (entry.times.up_since_ms == 0 || override_value(entry.record) == Status::out_of_service) return;
    steps_.emplace_back(entry.times.up_since_ms, 1);
    // Some times of failures are rounded down to seconds.
    if (failed_ms) steps_.emplace_back(std::max(*failed_ms + 999, entry.times.up_since_ms + 1), -1);
  }

  std::size_t most_at_once() {
    std::ranges::sort(steps_);
    std::ptrdiff_t working = 0, most = 0;
    for (const auto& [at_ms, step] : steps_) {
      working += step;
      most = std::max(most, working);
    }
    return static_cast<std::size_t>(most);
  }

 private:
  std::vector<std::pair<WallMs, int>> steps_;
};

}  // namespace

FailedMajorities::Size FailedMajorities::size_of(const Service& service) const {
  const WallMs now_ms = time_.wall_ms();
  WorkingTimes times;
  for (const Slot* slot : catalog_.live_slots_of(service)) {
    if (slot->entry->standing.rank != Rank::own) continue;
    const auto failed_ms = failure_ms_of_live(*slot, now_ms);
    if (failed_ms ? now_ms - *failed_ms < failure_memory_ms : slot->entry->visible == Status::up)
      times.add(*slot->entry, failed_ms);
  }
  Size out;
  tombstones_.for_each(*service.name, [&](const EntryPtr& entry) {
    const Record& record = entry->record;
    if (!record.registration || !record.tombstone || record.tombstone->cause() == Cause::cancelled) return;
    const bool is_archived = records_.find(entry->key())->archived;
    if (is_archived || rank_of(record) != Rank::own) return;
    // It was drained when it left, if its drain has ended since.
    if (record.override_ && record.override_->version > record.tombstone->evicted) return;
    Entry evicted = *entry;
    read_times(record, evicted.times);  // a record from a peer or a snapshot comes without them
    times.add(evicted, failure_ms_of_evicted(record, now_ms));
    out.until = time_.running() + memory_after_tombstones;
  });
  out.instances = times.most_at_once();
  return out;
}

void FailedMajorities::pass_time() {
  if (time_.running() < next_review_) return;
  next_review_ = time_.running() + majority_review_period;
  std::map<std::string, Size> sizes;
  for (const Service* service : catalog_.services_with_reserves()) {
    const std::string& name = *service->name;
    std::size_t working = service->supply.own_up;
    for (const auto& [id, state] : service->lease_states) {
      const Slot& slot = *catalog_.find(name, id);
      const bool counts_as_up = slot.entry->standing.rank == Rank::own && slot.entry->visible == Status::up;
      if (counts_as_up && failure_ms_of_live(slot, time_.wall_ms())) --working;
    }
    const std::size_t failed_at_most = service->supply.own - working + tombstones_.count(name);
    Size size = failed_at_most > working ? size_of(*service) : Size{};
    if (service->supply.own > 2 * working) {
      const Evacuation evacuation = Evacuation::of(catalog_, *service);
      if (evacuation.is_whole || sizes_.contains(name))
        size.instances = std::max(size.instances, working + evacuation.drained);
    }
    if (size.instances <= 2 * working) size = {};
    if (const auto earlier = sizes_.find(name); earlier != sizes_.end() && time_.running() < earlier->second.until)
      size = {std::max(size.instances, earlier->second.instances), std::max(size.until, earlier->second.until)};
    const bool have_most_failed = size.instances > 2 * working;
    if (have_most_failed) sizes.emplace(name, size);
    records_.set_most_have_failed(name, have_most_failed);
  }
  sizes_ = std::move(sizes);
}

}  // namespace muster::core
