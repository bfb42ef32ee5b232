#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include <boost/unordered/unordered_flat_map.hpp>
#include <boost/unordered/unordered_flat_set.hpp>

#include "server/app/events/event.hpp"

namespace muster::app {

/// The greatest clock among some writes of each node, by the node's id.
using ClocksOfNodes = std::map<std::uint64_t, std::uint64_t>;

/// Recognises what an earlier run of this node has told already. After a start, the core reports the removals and
/// drains of its snapshot, the peers send the writes that the snapshot lacks, and lasting failures are found anew. The
/// age of a write proves nothing, since a partition may have kept it from the earlier run.
class ToldEvents {
 public:
  /// What is known of the events that remember() does not get.
  struct Older {
    ClocksOfNodes older_clocks;         ///< of those that are still stored
    core::WallMs dropped_until_ms = 0;  ///< the history begins here; 0 if it has dropped nothing
    core::WallMs until_ms = 0;          ///< the last record of the earlier run
  };

  /// Call it first, if there was an earlier run.
  void begin(Older older);
  /// Call it for the latest stored events, the oldest first.
  void remember(const Event& event);
  core::WallMs until_ms() const { return older_.until_ms; }

  /// Where a new event comes from.
  enum class Source : std::uint8_t { own_write, past, other };
  /// Call it once for each new event. Returns false if it is a repetition. `before` is what the change has replaced.
  bool admit(const Event& event, Source source, const core::Entry* before = nullptr) {
    return !has_begun_ || judge(event, source, before);
  }
  /// Whether the last event of this node says that it is not connected.
  bool is_away(const Event& of_node) const;
  /// Call it when the failures that have lasted through the restart have been found again. Later ones are new.
  void settle() { settled_ = true; }

 private:
  /// What was last told of an instance, a preservation or a node.
  struct Last {
    std::uint64_t clock = 0;
    std::optional<std::uint8_t> observed;  ///< the cause of the last event that no write has made, while it holds
    std::optional<std::uint64_t> drain;    ///< a hash of the drain, or 0 for none; empty if no event has told
    bool listed = false;
    bool has_failed = false;  ///< it was last told as DOWN, in an earlier run

    void follow(const Event& event);
  };

  bool judge(const Event& event, Source source, const core::Entry* before);
  bool was_received(const Event& event, const ClocksOfNodes& clocks) const;
  bool repeats_drain(const Last* last, const Event& event) const;
  bool repeats_write(const Last& last, const Event& event, Source source, const core::Entry* before);
  bool repeats_failure(const Last& last, const Event& event) const;
  bool repeats_finding(const Last& last, const Event& event) const;

  boost::unordered_flat_map<std::uint64_t, Last> last_;  ///< by a hash of the subject; only remember() adds to it
  boost::unordered_flat_set<std::uint64_t> writes_;      ///< hashes of the remembered writes that have not come again
  ClocksOfNodes clocks_;                                 ///< of all stored events
  Older older_;
  std::uint64_t just_registered_ = 0;  ///< the subject of the last event, if that was a new registration
  bool has_begun_ = false;
  bool settled_ = false;
};

}  // namespace muster::app
