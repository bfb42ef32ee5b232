#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/core/base/time.hpp"
#include "server/store/file.hpp"

namespace muster::store {

inline constexpr std::chrono::milliseconds event_retention = std::chrono::weeks(1);
inline constexpr std::uint64_t event_page_bytes = 4096;
/// A block of this size fits into one page, so a damaged page harms no events on other pages.
inline constexpr std::size_t event_block_bytes = 4020;

/// Events with consecutive numbers, and the time in which the node recorded them.
struct EventSpan {
  std::uint64_t first = 0, last = 0;
  core::WallMs from_ms = 0, until_ms = 0;
};

/// One row of the file. Many events share a row, so that each costs little more than a copy of its bytes.
struct EventBlock {
  EventSpan span;
  std::string bytes;
};
using EventBlocks = std::vector<std::shared_ptr<const EventBlock>>;

/// A time of which the node has no record, or a step back of its clock.
struct EventGap {
  /// With `set_back`, the clock went from `from_ms` to the earlier `until_ms`. 0.5.0 ignores such rows. With
  /// `isolated`, the node ran, but was cut off from the others. 0.6.0 ignores those.
  enum class Reason : std::uint8_t { stopped, ended, not_stored, paused, set_back, isolated };

  core::WallMs from_ms = 0, until_ms = 0;
  Reason reason = Reason::stopped;
  /// The greatest number that a lost event may have had; 0 if none was lost. With `set_back`, the number of the last
  /// event before the step.
  std::uint64_t last = 0;

  bool operator==(const EventGap&) const = default;
};

/// What a reader of the events needs beside them. It seldom changes.
struct EventContext {
  std::vector<EventGap> gaps;                      ///< in the order in which they arose
  std::map<std::uint64_t, std::string> addresses;  ///< of nodes, by their ids
};

/// How far the node had come when it last wrote.
struct EventMark {
  std::uint64_t last = 0;
  core::WallMs at_ms = 0;
  bool stopped = false;  ///< it was shutting down, so no event has followed
};

/// How far back a store of events reaches.
struct EventReach {
  std::uint64_t first = 1;  ///< events with smaller numbers were dropped
  core::WallMs since_ms = 0;
};

/// Which blocks are too old. Times can be compared only between two steps back of the clock, so numbers come first.
struct EventExpiry {
  std::uint64_t all_until = 0;   ///< those up to this number
  std::uint64_t none_after = 0;  ///< none beyond this number
  core::WallMs before_ms = 0;    ///< of the others, those that have ended before this time
  /// The week before this time stays in any case, since the other fields may rest on wrong times.
  core::WallMs now_ms = 0;

  bool covers(const EventSpan& span) const {
    if (span.until_ms < now_ms && span.until_ms >= now_ms - event_retention.count()) return false;
    return span.last <= all_until || (span.last <= none_after && span.until_ms < before_ms);
  }
};

/// The SQLite file `events.db` of a data directory. Nothing depends on it, so it gives way: it takes at most a quarter
/// of the space that would be free without it. A write outlasts a kill, but is not synced. Use it from one thread at a
/// time.
class EventFile {
 public:
  struct Found {
    EventMark mark;
    EventReach reach;
    EventContext context;
  };
  struct Range {
    std::uint64_t first = 0, last = std::numeric_limits<std::int64_t>::max();
    bool backwards = false;
  };
  /// Returns whether to go on.
  using Visit = std::function<bool(const EventSpan& span, std::string_view bytes)>;

  EventFile(std::string data_directory, std::uint64_t bytes_max, core::WallMs now_ms);
  ~EventFile();
  EventFile(const EventFile&) = delete;
  EventFile& operator=(const EventFile&) = delete;

  /// Call it first. `found` stays empty if there is no usable file, and may be set in spite of a problem.
  /// * A damaged file is repaired.
  /// * One of a later release stays as it is, and a file beside it is used.
  /// * One that could not be read or repaired stays as it is, and all writes fail until a further call has read it.
  Problem load(std::optional<Found>& found);
  /// Visits the blocks that end in the range.
  Problem read(const Range& range, const Visit& visit);
  /// Stores all of this or nothing, and drops the blocks that are too old or too many. If only the time of the mark is
  /// new, it is written at most once in five minutes.
  Problem write(const EventBlocks& blocks, const EventMark& mark, const std::shared_ptr<const EventContext>& context,
                const EventExpiry& expiry = {});
  bool is_unread() const { return is_unread_; }
  /// Whether a read or write has met damage since the last repair.
  bool is_damaged() const { return is_damaged_; }
  void note_damage() { is_damaged_ = true; }
  /// Replaces the file by one with all that is sound in it. If that fails, the file stays as it is.
  Problem repair();
  void remove();

  const EventReach& reach() const { return reach_; }
  const EventMark& mark() const { return written_; }

 private:
  struct Open;

  Problem open(std::optional<Found>& found);
  Problem copy_sound_rows(const std::string& copy);
  Problem create();
  std::uint64_t size() const;
  void give_way();
  EventReach drop_oldest(std::uint64_t bytes_max, const EventExpiry& expiry);

  const std::string directory_;
  std::string path_;
  const std::uint64_t bytes_max_;
  std::unique_ptr<Open> open_;
  bool is_unread_ = false;  ///< the file may be sound, and a write could destroy its events
  bool is_damaged_ = false;
  bool is_of_later_release_ = false;
  bool knows_mark_ = false;  ///< `written_` and `reach_` are those of the file
  EventMark written_;
  EventReach reach_;
};

}  // namespace muster::store
