#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "proto/peer/message.hpp"
#include "server/core/base/outbox.hpp"
#include "server/core/base/time.hpp"

namespace muster::core {

/// What a node reports about itself in its beacons.
struct OwnState {
  const model::VersionVector& known;
  std::uint64_t content = 0;  ///< the root of the digest tree
  peer::HomeLeases leases;
  bool ready = false;
  peer::BeaconNotes notes = {};
};

/// The other nodes: which are reachable, and what each of them knows. Nodes send a beacon twice a second on every link.
/// Each beacon has a number, its tick, and relays the latest ticks that its sender received from other nodes. So a node
/// counts as reachable while any linked peer receives from it. Runs on the registry loop; times are running time.
///
/// A link that loses only large packets comes up again and again, and carries a beacon before it stalls. So a further
/// link to a known node shows nothing until it has made progress.
class Membership {
 public:
  static constexpr Monotonic beacon_period{500'000};
  /// A node is silent when nothing has arrived from it, directly or relayed, for this long.
  static constexpr Monotonic silence_max{2'000'000};
  /// Two nodes usually have each other's writes this long after their link has come up.
  static constexpr Monotonic time_to_merge{10'000'000};
  /// Relayed beacons of a node count once its own link has been silent for this long.
  static constexpr Monotonic direct_silence_max{750'000};
  /// A node that is away for longer is forgotten. When it comes back it gets the full state.
  static constexpr Monotonic member_memory{std::chrono::hours(24)};
  /// The same time for a node without a data directory, which gets a new id at each start.
  static constexpr Monotonic passing_member_memory{std::chrono::hours(1)};
  /// The limit for remembered nodes, and for boots in one version vector. Reports of peers about further ones are
  /// ignored.
  static constexpr std::size_t members_max = 1'000;
  static constexpr std::size_t boots_max = 100'000;
  /// A silent node is forgotten after this time if all expected nodes are linked without it.
  static constexpr Monotonic replaced_after{60'000'000};

  struct Member {
    model::Origin origin;  ///< its latest boot
    bool lasting = true;   ///< it has a data directory, so it keeps its id when it restarts
    bool linked = false;
    bool left = false;         ///< it announced that it shuts down
    bool closed_link = false;  ///< its link ended while it was sending, as when its process ends
    bool ready = false;
    bool known_complete = false;        ///< `known` is everything that it knew at its last beacon
    model::VersionVector known;         ///< what it knew at its last beacon
    model::VersionVector known_before;  ///< what it knew at the beacon before that
    std::uint64_t content = 0;
    peer::HomeLeases leases;
    std::uint64_t tick = 0;           ///< the latest tick received, directly or relayed
    Monotonic first_seen{0};          ///< when any boot of it first became known
    Monotonic linked_at{0};           ///< when its last link came up
    Monotonic last_message{0};        ///< when any message last arrived from it
    Monotonic last_beacon{0};         ///< when its own last beacon arrived, or another node first mentioned it
    Monotonic confirmed{0};           ///< when a beacon last renewed its leases
    Monotonic leases_agreed{0};       ///< when its own beacon or a comparison last showed the same leases as here
    unsigned lease_mismatches = 0;    ///< beacons in a row whose leases differ from those known here
    unsigned content_mismatches = 0;  ///< beacons in a row that knew the same writes but had other content
    /// When a beacon last renewed its leases after a silence, or for the first time.
    Monotonic returned = Monotonic::min() / 2;
    /// From its last beacon. Empty before the first.
    std::optional<peer::RefillPhase> refill;
    std::uint64_t first_boot_known = UINT64_MAX;  ///< the earliest of any node, at its first beacon

    /// How long the node is remembered while it is away.
    Monotonic memory() const { return lasting ? member_memory : passing_member_memory; }
  };

  Membership(model::Origin self, Outbox& outbox) : self_(self), outbox_(outbox) {}

  void up(const model::Origin& peer, bool lasting, Monotonic now);
  void down(const model::Origin& peer, bool left = false, Monotonic now = Monotonic::max());
  /// Applies what a beacon reports about its sender, and the ticks that it relays. Returns the sender, or null if it
  /// has no link or the beacon is old.
  Member* apply(const model::Origin& peer, const peer::Beacon& beacon, Monotonic now);
  /// Call it when a part of the peer's state has arrived.
  void note_progress(const model::Origin& peer, Monotonic now);
  /// Calls note_progress() for each peer if `known` has all the writes of it that its last beacon has announced.
  void note_caught_up(const model::VersionVector& known, Monotonic now);
  /// Call it when all records have been compared with this peer, as they were at `since`. This renews the leases of the
  /// peer, as a beacon does.
  void confirm(const model::Origin& peer, Monotonic since);
  /// Sends the beacons that are due. Forgets members that were away for too long. If `expected` other nodes are linked,
  /// also forgets members that were silent for `replaced_after`. Beacons go by `awake`, since running time may stand.
  void pass_time(const OwnState& own, std::size_t expected, Monotonic now, Monotonic awake);
  /// Sends a complete beacon at once, on a new link.
  void send_first_beacon(const model::Origin& peer, const OwnState& own, Monotonic now);

  bool linked(const model::Origin& peer) const { return links_.contains(peer); }
  /// Whether a link to the peer is up, but has made no progress yet.
  bool has_unproven_link(const model::Origin& peer) const { return linked(peer) && !links_.at(peer).is_proven; }
  bool any_linked() const { return !links_.empty(); }
  std::size_t linked() const { return links_.size(); }
  /// Null if the node is unknown, or if another boot is its latest.
  const Member* find(const model::Origin& peer) const;
  const std::map<std::uint64_t, Member>& members() const { return members_; }
  /// When a beacon of this boot last renewed its leases. Zero if none ever did.
  Monotonic confirmed(const model::Origin& home) const;
  /// Whether something arrived from this node lately, directly or relayed, from any boot.
  bool is_reachable(std::uint64_t node, Monotonic now) const;
  /// Whether a node shut down and was removed from the list of peers or replaced: `expected` other nodes are linked
  /// without it.
  bool retired(const Member& member, std::size_t expected) const {
    return member.left && !member.linked && links_.size() >= expected;
  }
  /// A node with a data directory counts as a member for this long after its last message, even if the list does not
  /// name it.
  static constexpr Monotonic presence_memory{std::chrono::minutes(15)};
  /// Whether fewer than half of the other nodes are reachable. There are `expected` other nodes, unless more than that
  /// were recently running at the same time. Counting ids would count a node twice that returned with an empty disk.
  bool isolated(std::size_t expected, Monotonic now) const;
  /// A node tells its clients only after this time that it is isolated, so that a normal start sends nobody away.
  static constexpr Monotonic isolation_patience{3'000'000};
  /// Whether the node has been isolated for that long, at the last call of pass_time().
  bool announces_isolation() const { return announces_isolation_; }
  /// Whether there were peers, and all have closed their links.
  bool all_have_ended() const;
  /// The number of expected nodes at the last call of pass_time(). It does not fall while the node is isolated, since
  /// the isolation itself makes it forget the nodes that it has discovered.
  std::size_t most_expected() const { return most_expected_; }

 private:
  struct Link {
    model::VersionVector sent;  ///< what the beacons have reported so far
    bool send_all = true;       ///< the next beacon reports everything
    bool missed = false;        ///< the next beacon asks the peer to report everything
    std::uint64_t tick = 0;     ///< the tick of the last beacon that arrived on this link
    Monotonic last_message{0};  ///< when the last message arrived
    bool is_proven = false;     ///< it is the first link to this node, or has made progress
  };

  void send_beacon(const model::Origin& to, Link& link, const OwnState& own, Monotonic now);
  peer::Beacon beacon(const model::Origin& to, Link& link, const OwnState& own, Monotonic now) const;
  Member& member(const model::Origin& origin, Monotonic now);
  void receive_relayed(const model::Origin& origin, std::uint64_t tick, Monotonic now);

  model::Origin self_;
  Outbox& outbox_;
  std::map<model::Origin, Link> links_;
  std::map<std::uint64_t, Member> members_;  ///< by node id; kept when their links end
  std::uint64_t tick_ = 0;
  Monotonic next_beacon_{0};  ///< in awake time
  std::optional<Monotonic> isolated_since_;
  bool announces_isolation_ = false;
  std::size_t most_expected_ = 0;
};

}  // namespace muster::core
