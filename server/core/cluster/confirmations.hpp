#pragma once

#include <cstddef>
#include <list>
#include <vector>

#include "server/core/base/outbox.hpp"
#include "server/core/base/running_time.hpp"
#include "server/core/cluster/membership.hpp"
#include "server/core/cluster/replication.hpp"
#include "server/core/values/events.hpp"

namespace muster::core {

/// Replies that wait until a peer has applied the write, for `confirmation_patience` at most. Each is returned once.
/// Times are running time.
class Confirmations {
 public:
  /// The references must outlive this object.
  Confirmations(model::Origin self, const RunningTime& time, const Membership& membership,
                const Replication& replication, Outbox& outbox)
      : self_(self), time_(time), membership_(membership), replication_(replication), outbox_(outbox) {}

  /// Asks all peers to confirm the writes of this node. Call it right after the command was executed.
  void await(RequestId id, Outcome outcome);
  /// Call it when a peer reports which writes it has applied. Returns the replies that are now confirmed.
  std::vector<Reply> receive(const model::Origin& peer, const peer::Applied& message);
  /// Returns the replies that have waited too long.
  std::vector<Reply> pass_time();

  std::size_t size() const { return waiting_.size(); }

 private:
  struct Waiting {
    Reply reply;
    std::uint64_t clock;  ///< the clock of the last write that the command made
    Monotonic deadline;
  };

  model::Origin self_;
  const RunningTime& time_;
  const Membership& membership_;
  const Replication& replication_;
  Outbox& outbox_;
  std::list<Waiting> waiting_;  ///< ordered by clock and by deadline
};

}  // namespace muster::core
