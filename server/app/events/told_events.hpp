#pragma once

#include <cstdint>
#include <optional>

#include <boost/unordered/unordered_flat_map.hpp>

#include "server/app/events/event.hpp"

namespace muster::app {

/// Recognises what an earlier run of this node has told already. After a start, the core reports the removals and
/// drains of its snapshot, the peers send the writes that the snapshot lacks, and lasting failures are found anew.
class ToldEvents {
 public:
  /// Call it for the stored events, the oldest first. Those before `since_ms` count as told without that.
  void remember(const Event& event);
  /// `until_ms` is the last record of the earlier run.
  void set_period(core::WallMs since_ms, core::WallMs until_ms) {
    since_ms_ = since_ms;
    until_ms_ = until_ms;
  }
  core::WallMs until_ms() const { return until_ms_; }

  /// Where a new event comes from.
  enum class Source : std::uint8_t { own_write, past, other };
  /// Call it once for each new event. Returns false if it is a repetition.
  bool admit(const Event& event, Source source) { return (last_.empty() && since_ms_ == 0) || judge(event, source); }
  /// Whether the last event of this node says that it is not connected.
  bool is_away(const Event& of_node) const;
  /// Call it when the failures that have lasted through the restart have been found again. Later ones are new.
  void settle() { settled_ = true; }

 private:
  /// What was last told of an instance, a preservation or a node.
  struct Last {
    std::uint64_t clock = 0;
    std::optional<std::uint8_t> observed;  ///< the cause of the last event that no write has made, while it holds
    bool listed = false;

    void follow(const Event& event);
  };

  bool judge(const Event& event, Source source);
  bool repeats(const Last& last, const Event& event, Source source) const;

  boost::unordered_flat_map<std::uint64_t, Last> last_;  ///< by a hash of the subject; only remember() adds to it
  core::WallMs since_ms_ = 0, until_ms_ = 0;
  bool settled_ = false;
};

}  // namespace muster::app
