#pragma once

#include <optional>

#include "server/core/base/running_time.hpp"
#include "server/core/cluster/membership.hpp"

namespace muster::core {

/// The times in which this node was *away*: before its start, during a long pause, and while it was isolated. In each
/// of them, clients may have renewed elsewhere, backed off or died without its knowledge. So the same rules apply after
/// all three:
///
/// * A lease that has not renewed here since then is in the scope of this node, which preserves it while its client may
///   still return (Leases). It also counts in its other scopes, so leases that fail together are preserved.
/// * What the peers have found dead meanwhile stays dead, unless it has renewed here lately (Suspects).
///
/// Times are running time, unless a comment names the caller's clock.
class Absence {
 public:
  /// The references must outlive this object.
  Absence(const RunningTime& time, const Membership& membership) : time_(time), membership_(membership) {}

  /// An isolation lasts while the node `is_merging` the writes that it has missed.
  void pass_time(bool is_merging);

  /// Whether a majority of the nodes may serve the clients without this one. With only one peer, that is never so.
  bool is_isolated() const { return is_isolated_; }
  /// Whether a client with this interval may have backed off while the node was away. A renewal right after that does
  /// not speak against it, since the client may have given up before it got the response.
  bool may_have_delayed(Monotonic last_renewal, Monotonic interval) const;

  /// These take the time at which a request was read, by the caller's clock.
  bool is_since_start(Monotonic read_at) const { return read_at > began_; }
  /// The earliest time at which it may have been sent. One that is read right after a pause may have waited throughout.
  Monotonic sent_at(Monotonic read_at) const;

 private:
  const RunningTime& time_;
  const Membership& membership_;
  const Monotonic began_ = time_.monotonic();
  std::optional<Monotonic> isolated_since_;
  RunningTime::Pause last_isolation_;
  bool is_isolated_ = false;
};

}  // namespace muster::core
