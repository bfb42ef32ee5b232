#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "server/core/base/outbox.hpp"
#include "server/core/catalog/content_tree.hpp"
#include "server/core/cluster/membership.hpp"

namespace muster::core {

/// The result of the last comparison with a peer.
struct Comparison {
  Monotonic at{0};            ///< running time when it ended
  std::size_t differing = 0;  ///< records that differed
  std::vector<Key> examples;  ///< some of these records, if they are known here
};

/// Finds and repairs differences between nodes that replication left, whatever their cause. It compares the digest
/// trees of this node and one peer down to the records that differ, and each side merges what the other has.
/// Replication goes on meanwhile: writes that are on their way only show as a few harmless differences. One comparison
/// runs at a time, with each peer in turn. A peer that knows the same writes but has other content comes first. Runs on
/// the registry loop; times are running time.
class AntiEntropy {
 public:
  class Store {
   public:
    virtual const ContentTree& tree() const = 0;
    /// The writes that replication passes on to peers that lack them.
    virtual const model::VersionVector& replicated() const = 0;
    struct Repaired {
      bool here = false;                      ///< the merge changed the record here
      std::optional<peer::KeyedRecord> more;  ///< the merged record, if it has more than the received one
    };
    /// Merges a record into the registry.
    virtual Repaired repair(const peer::KeyedRecord& item) = 0;
    /// Whether this peer can be compared with now: both sides have the full state, and the peer knows every delete that
    /// this node has forgotten.
    virtual bool comparable(const model::Origin& peer) const = 0;
    /// Called when all records have been compared with this peer, as they were after `since`.
    virtual void compared(const model::Origin& peer, Monotonic since) = 0;

   protected:
    ~Store() = default;
  };

  AntiEntropy(Outbox& outbox, const Membership& membership) : outbox_(outbox), membership_(membership) {}
  /// Call it before any other member. The store must outlive all further calls.
  void connect(Store& store) { store_ = &store; }

  /// Compares with this peer as soon as possible.
  void compare_soon(const model::Origin& peer) { wanted_.insert(peer); }
  void pass_time(Monotonic now);
  void down(const model::Origin& peer);

  void receive(const model::Origin& peer, const peer::DigestAsk& message);
  void receive(const model::Origin& peer, const peer::Digests& message, Monotonic now);
  void receive(const model::Origin& peer, const peer::LeafDigests& message, Monotonic now);
  void receive(const model::Origin& peer, const peer::Repair& message);

  const std::map<model::Origin, Comparison>& last() const { return last_; }
  /// Records that a comparison corrected here, since the start.
  std::uint64_t repaired() const { return repaired_; }
  std::uint64_t runs() const { return runs_; }
  bool running() const { return run_.has_value(); }

 private:
  struct Place {
    std::uint8_t level;
    std::uint32_t number;
  };
  struct Run {
    model::Origin peer;
    std::uint64_t id = 0;
    Monotonic began{0};
    Monotonic progress{0};
    std::deque<Place> open;  ///< places that differ and were not requested yet, deepest first
    peer::DigestAsk asked;   ///< the last request; other responses are ignored
    Comparison found;
    peer::Repair repair;  ///< records collected for the next message
    std::size_t repair_bytes = 0;
  };

  void begin(const model::Origin& peer, Monotonic now);
  void continue_run(Monotonic now);
  bool is_answer(const model::Origin& peer, const peer::DigestAsk& to) const;
  void compare_leaf(std::uint32_t place, const std::map<std::uint64_t, std::uint64_t>& theirs);
  void found(const Slot& slot);
  void flush();

  Store* store_ = nullptr;
  Outbox& outbox_;
  const Membership& membership_;
  std::optional<Run> run_;
  std::set<model::Origin> wanted_;
  std::map<model::Origin, Comparison> last_;
  model::Origin previous_;
  Monotonic next_{0};
  std::uint64_t runs_ = 0;
  std::uint64_t repaired_ = 0;
};

}  // namespace muster::core
