#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "server/store/event_file.hpp"

namespace muster::app {

/// When this node has recorded events, by a wall clock that may be wrong at any time.
///
/// It is a log of interruptions: stops, pauses, and steps of the clock. Each has the last time before it and the first
/// after it, and between two of them the node ran and its clock went evenly. No time is ever corrected, since nobody
/// knows which side of a step was right. What readers are told is derived from the log. Losses of events and times
/// of isolation are kept in the same list.
class Timeline {
 public:
  explicit Timeline(core::Now now) : now_(now) {}

  /// Takes over the entries of earlier runs. `interruptions` are those that the stored events show. They replace
  /// entries that were damaged, or that 0.5.0 did not write.
  void resume(std::vector<store::EventGap> entries, const std::vector<store::EventGap>& interruptions);
  /// For a run that has read the file late. The entries replace the loss of all that was before its start.
  void insert_earlier_runs(const std::vector<store::EventGap>& entries, core::WallMs started_ms);
  /// Adds the time since the earlier run, and returns it. The numbers of this run begin after `last`.
  store::EventGap note_start(const store::EventMark& mark, core::WallMs started_ms, std::uint64_t last);
  /// Call it at least once per second. `last` is the number of the latest event. Returns whether the clock went back.
  bool advance(core::Now now, std::uint64_t last);
  void begin_isolation(core::WallMs since_ms);
  void end_isolation(core::WallMs at_ms);
  /// Does nothing if a loss that ends with the same number is known.
  void add_loss(const store::EventGap& gap);
  /// Joins the loss of adjacent blocks.
  void add_lost_block(const store::EventSpan& span);

  const std::vector<store::EventGap>& entries() const { return entries_; }
  core::WallMs now_ms() const { return now_.wall_ms; }
  /// The number of the last event before the latest step back.
  std::optional<std::uint64_t> last_before_set_back() const;

  /// The earliest time at which the node has recorded what is still kept. It is never in the future.
  core::WallMs kept_since(const store::EventReach& reach) const;
  /// The past times at which the node has not recorded, the oldest first.
  std::vector<store::EventGap> gaps(const store::EventReach& reach) const;
  /// The last number of each run of events that was lost.
  std::vector<std::uint64_t> lost_numbers() const;
  /// Selects the events that are older than a week of running time. A step of the clock makes none older.
  store::EventExpiry expiry() const;

 private:
  void add(const store::EventGap& gap);
  void restore(const store::EventGap& gap);
  void keep_limits();
  std::size_t first_entry_within(const store::EventReach& reach) const;

  std::vector<store::EventGap> entries_;
  core::Now now_;
  bool has_advanced_ = false;
};

}  // namespace muster::app
