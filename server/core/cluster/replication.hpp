#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "proto/peer/message.hpp"
#include "server/core/base/outbox.hpp"
#include "server/core/catalog/entry_table.hpp"
#include "server/core/cluster/knowledge.hpp"
#include "server/core/cluster/membership.hpp"
#include "server/core/values/view.hpp"

namespace muster::core {

using model::VersionVector;
using peer::Changes;
using peer::ChunkApplied;
using peer::KeyedRecord;
using peer::Pull;
using peer::Renewals;
using peer::StateChunk;

/// Returns the approximate size of a record in a message.
std::size_t bytes_of(const Record& record);

/// Returns the parts of a record whose versions `known` does not cover, or nothing if it covers all of them.
std::optional<Record> lacking(const Record& record, const VersionVector& known);

/// Returns what remains of `record` after a peer has sent its own copy, `theirs`, in a full state. The peer knew the
/// writes in `cover`, and has forgotten deletes up to the clock `forgotten`. So a write up to that clock that `cover`
/// covers and `theirs` lacks was deleted. Returns nothing if nothing remains.
std::optional<Record> still_there(const Record& record, const Record& theirs, const VersionVector& cover,
                                  std::uint64_t forgotten);

/// Whether the record has a write that is later than `clock` and covered by `cover`.
bool written_after(const Record& record, const VersionVector& cover, std::uint64_t clock);

/// All records of a node at one moment. Immutable, so a long transfer needs no lock and sees no changes.
struct StateCut {
  EntryPages live;
  EntryPages dead;  ///< records that are not live: tombstones, orphaned overrides
};

/// Replicates writes: pushes the writes of this node to its peers, and pulls writes that are missing here.
///
/// The writes of each node form one sequence, chained by their clocks. A receiver applies only what follows directly on
/// what it knows. If changes are missing in between, the receiver keeps the later ones and pulls the missing ones from
/// any peer that has them. There is no log of old changes. A pull is answered from the current records: with the parts
/// that the version vector of the asking node does not cover.
///
/// Three rules keep deleted instances deleted:
/// * A write that a node knows but no longer has was deleted. The node does not accept it again.
/// * A node that forgets a delete raises its floors to it. A peer that knows less than the floors gets the full state.
/// * After a full state, the receiver drops the writes that the sender knew but did not send, if a delete that the
///   sender has forgotten explains this. So a peer that lost its records removes nothing here.
///
/// Version vectors work as in Scuttlebutt (van Renesse et al. 2008). The rules avoid problems that Riak and Cassandra
/// had.
class Replication {
 public:
  /// The part of the registry that replication needs.
  class Store {
   public:
    /// Merges a record into the registry. `by` is the caller that asked for the write, if it is known.
    virtual void apply(const KeyedRecord& item, const std::string& by) = 0;
    /// Quick, and in no particular order.
    virtual StateCut cut() = 0;
    /// Visits every record. The live ones are ordered by key, and the tombstones by age.
    virtual StateCut ordered_cut() = 0;
    /// Called when the full state of this peer begins to arrive. The peer has forgotten deletes up to `floors`.
    virtual void begin_full_state(const model::Origin& peer, const VersionVector& floors) = 0;
    /// Called for each record of the full state of a peer that knew `cover`. Keeps only those parts of this node's
    /// record that the peer has too, or cannot know.
    virtual void apply_full_state(const KeyedRecord& item, const VersionVector& cover) = 0;
    /// Called when the full state is complete. Of records that it did not contain, keeps only the parts that the peer
    /// cannot know.
    virtual void end_full_state(const VersionVector& cover) = 0;

   protected:
    ~Store() = default;
  };
  /// The references must outlive this object.
  Replication(model::Origin self, Outbox& outbox, const Membership& membership, Monotonic now)
      : self_(self),
        outbox_(outbox),
        membership_(membership),
        knowledge_(self, membership, now),
        began_(now),
        progressed_(now) {}
  /// Call it before any other member. The store must outlive all further calls.
  void connect(Store& store) { store_ = &store; }

  /// Call it after Membership::up().
  void up(const model::Origin& peer, Monotonic now);
  void down(const model::Origin& peer);
  void receive(const model::Origin& peer, Changes message, Monotonic now);
  void receive(const model::Origin& peer, const Pull& message, Monotonic now);
  void receive(const model::Origin& peer, StateChunk message, Monotonic now);
  void receive(const model::Origin& peer, const ChunkApplied& message, Monotonic now);
  /// Call it after each beacon of the peer. Pulls what is missing here.
  void compare(const Membership::Member& peer, Monotonic now);
  /// Gives up pulls that receive nothing, transfers that the peer does not confirm, and gaps that no peer can fill.
  /// `peers` is the number of other nodes.
  void pass_time(std::size_t peers, Monotonic now);

  /// Call it after every change of a record. Sends the new writes of this node to all peers, with the caller that asked
  /// for them.
  void written(const Entry& entry, const std::string& by);
  /// Call it when a record was dropped, and this node no longer knows that it was deleted.
  void forgot(const Record& record);
  /// Whether this node may forget a deleted record: every peer knows of the delete, or has been away for too long.
  /// `peers` is the number of other nodes. Peers that this boot has not met yet count as not knowing of it.
  bool may_forget(const Record& record, std::size_t peers, Monotonic now) const;

  const VersionVector& known() const { return knowledge_.known(); }
  const VersionVector& floors() const { return knowledge_.floors(); }
  /// When the last part of a peer's state arrived, or when this node started.
  Monotonic progressed() const { return progressed_; }
  bool is_pulling() const { return asked_.has_value(); }
  /// Whether everything that this peer had when its link came up has arrived.
  bool merged(const model::Origin& peer) const;
  /// Whether this node has writes that known() does not cover, from a repair or an unfinished transfer.
  bool has_unnamed_writes() const { return !known().covers(transferred_); }
  /// Call it for each record of a repair, and of a snapshot, which may have been taken during a transfer.
  void note_transferred(const Record& record);
  /// The clock of the last write of this node that was sent to the peers.
  std::uint64_t written_until() const { return written_; }
  std::size_t waiting() const;  ///< number of changes that wait for earlier ones
  /// Restores what an earlier boot knew.
  void restore(const VersionVector& known, const VersionVector& floors) { knowledge_.restore(known, floors); }

 private:
  /// A state that is being sent to a peer.
  struct Transfer {
    std::uint64_t pull = 0;
    std::uint64_t next_index = 0;
    VersionVector asked;
    std::deque<std::shared_ptr<const EntryPages::Page>> pages;  ///< that were not sent yet
    std::deque<StateChunk::Head> heads;                         ///< parts of the head that were not sent yet
    std::size_t row = 0;                                        ///< the next one in the first of the pages
    Monotonic progress{0};
  };
  /// A state that this node requested. It requests only one at a time: with two full states at once, it could not tell
  /// which records either of them lacks.
  struct Asked {
    model::Origin peer;
    std::uint64_t pull = 0;
    std::uint64_t next_index = 0;
    Monotonic began{0};
    Monotonic progress{0};
    VersionVector known;                        ///< what this node knew when it asked
    StateChunk::Head head;                      ///< the parts that have arrived
    bool head_ended = false;                    ///< the head is complete, and records have arrived
    std::map<std::uint64_t, StateChunk> early;  ///< chunks that arrived before earlier ones, by index
  };
  void receive_chunk(const model::Origin& peer, const StateChunk& chunk, Monotonic now);
  void apply_head(const model::Origin& peer, const StateChunk::Head& head);
  Monotonic patience_with(const model::Origin& peer) const;
  void pull_from(const model::Origin& peer, Monotonic now);
  void send_chunk(const model::Origin& peer);
  bool apply_in_order(const Changes& changes);
  void buffer_after_gap(Changes changes, Monotonic now);
  void apply_waiting();
  std::size_t waiting_bytes() const;

  model::Origin self_;
  Store* store_ = nullptr;
  Outbox& outbox_;
  const Membership& membership_;
  Knowledge knowledge_;
  Monotonic began_;
  Monotonic progressed_;
  std::uint64_t written_ = 0;  ///< the clock of the last write of this node
  std::uint64_t pulls_ = 0;
  std::optional<Asked> asked_;
  VersionVector transferred_;                    ///< the latest writes in transfers, until known() covers them
  std::map<model::Origin, Monotonic> patience_;  ///< how long to wait for each peer; longer if it did not answer a pull
  std::set<model::Origin> merged_;
  std::map<model::Origin, Transfer> transfers_;  ///< by the peer that receives them
  struct Waiting {
    std::deque<Changes> changes;  ///< oldest first
    Monotonic since{0};
    std::size_t bytes = 0;
  };
  std::map<model::Origin, Waiting> waiting_;  ///< changes that wait for earlier ones, by their origin
};

}  // namespace muster::core
