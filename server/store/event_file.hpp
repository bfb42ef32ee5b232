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

/// A time of which the node has no record.
struct EventGap {
  enum class Reason : std::uint8_t { stopped, ended, not_stored, paused };

  core::WallMs from_ms = 0, until_ms = 0;
  Reason reason = Reason::stopped;
  std::uint64_t last_lost = 0;  ///< the greatest number that a lost event may have had; 0 if none was lost

  bool operator==(const EventGap&) const = default;
};

/// What a reader of the events needs beside them. It seldom changes.
struct EventContext {
  std::vector<EventGap> gaps;                      ///< the oldest first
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

/// The SQLite file `events.db` of a data directory. Nothing depends on it, so it gives way: it takes at most a quarter
/// of the space that would be free without it, and is replaced if it is damaged. A write outlasts a kill, but is not
/// synced. Use it from one thread at a time.
class EventFile {
 public:
  struct Found {
    EventMark mark;
    EventReach reach;
    EventContext context;
  };
  struct Range {
    std::uint64_t first = 0, last = std::numeric_limits<std::int64_t>::max();
    core::WallMs since_ms = 0;
    bool backwards = false;
  };
  /// Gets no bytes for a damaged block. Returns whether to go on.
  using Visit = std::function<bool(const EventSpan& span, std::string_view bytes)>;

  EventFile(std::string data_directory, std::uint64_t bytes_max, core::WallMs now_ms);
  ~EventFile();
  EventFile(const EventFile&) = delete;
  EventFile& operator=(const EventFile&) = delete;

  /// Call it first. It writes nothing. `found` stays empty if there is no usable file. The next write
  /// replaces a damaged one. One that could not be read stays as it is, and all writes fail.
  Problem load(std::optional<Found>& found);
  /// Visits the blocks that overlap the range.
  Problem read(const Range& range, const Visit& visit);
  /// Stores all of this or nothing, and drops the blocks that are too old or too many.
  Problem write(const EventBlocks& blocks, const EventMark& mark, const std::shared_ptr<const EventContext>& context);
  void remove();

  const EventReach& reach() const { return reach_; }

 private:
  struct Open;

  void create();
  std::uint64_t size() const;
  void give_way();
  EventReach drop_oldest(std::uint64_t bytes_max, core::WallMs now_ms);

  const std::string directory_, path_;
  const std::uint64_t bytes_max_;
  std::unique_ptr<Open> open_;
  bool is_unread_ = false;  ///< the file may be sound, but the numbers of this run do not continue its own
  EventMark written_;
  EventReach reach_;
};

}  // namespace muster::store
