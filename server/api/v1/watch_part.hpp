#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>

#include "server/api/v1/watch_content.hpp"

// The bytes of streams. Lists and changes are encoded once, and the parts of all streams refer to them.
namespace muster::api::v1 {

/// The data of the event `synced`.
struct Synced {
  bool complete = false;  ///< all services with instances were listed since the last `synced`
  bool isolated = false;  ///< what was sent may be old: this node is cut off, or lacks writes that the reader knows

  auto operator<=>(const Synced&) const = default;
};

/// The events of the latest changes.
class ChangeEvents {
 public:
  /// Returns the whole event, with the empty line that ends it.
  std::shared_ptr<const std::string> of(const core::InstanceChange& change);
  /// Forgets all events once a second. Watchers need one at about the same time, and freeing thousands at once would
  /// hold up the loop.
  void drop_old(core::Monotonic now);

 private:
  static constexpr std::size_t bytes_max = 4 << 20;

  boost::unordered_flat_map<std::tuple<core::EntryPtr, core::Cause, core::LeaseState, bool>,
                            std::shared_ptr<const std::string>>
      events_;
  std::size_t bytes_ = 0;
  core::Monotonic next_drop_{0};
};

/// A part of a stream: some whole events. All watchers that need them share it.
class WatchPart {
 public:
  /// Encodes an update. If `last`, the watcher has everything then: the part ends with `cursor`, and before that with
  /// `synced` if it is given.
  WatchPart(const WatchUpdate& update, ChangeEvents& changes, bool last, std::optional<Synced> synced,
            std::string_view cursor);
  WatchPart(const WatchPart&) = delete;
  WatchPart& operator=(const WatchPart&) = delete;

  const std::vector<std::string_view>& pieces() const { return pieces_; }

  const std::uint64_t revision;  ///< what the watcher knows after this part
  const bool last;
  const bool complete;  ///< has lists of all services
  const std::optional<Synced> synced;
  const std::size_t events;

 private:
  std::vector<std::shared_ptr<const std::string>> shared_;  ///< lists and changes
  std::string end_;
  std::vector<std::string_view> pieces_;
};
using WatchPartPtr = std::shared_ptr<const WatchPart>;

/// Owns the newest parts of all streams, so that other watchers can get them too. An older part is freed once it is
/// sent.
class RecentParts {
 public:
  static constexpr std::size_t parts_max = 256;
  static constexpr std::size_t bytes_max = 16 << 20;  ///< the newest part is kept even if it is larger

  void add(WatchPartPtr part);

 private:
  std::deque<WatchPartPtr> parts_;
  std::size_t bytes_ = 0;
};

}  // namespace muster::api::v1
