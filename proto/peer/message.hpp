#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "proto/model/check.hpp"
#include "proto/model/preservation.hpp"
#include "proto/model/record.hpp"
#include "proto/model/version_vector.hpp"

// The messages between linked nodes, as values. All are idempotent. Messages can be lost when a link breaks; the
// receiver then pulls what it is missing.
namespace muster::peer {

using model::Key;
using model::Origin;
using model::VersionVector;

/// Some members of one record. Members that are not set did not change.
struct KeyedRecord {
  Key key;
  model::Record record;
};

/// All writes of one origin after the clock `from`, up to `to`. If the receiver does not have all writes up to `from`
/// yet, an earlier message is missing.
struct Changes {
  Origin origin;
  std::uint64_t from = 0;
  std::uint64_t to = 0;
  bool confirm = false;  ///< a client waits until the receiver responds with Applied
  std::vector<KeyedRecord> records;
  std::string by = {};  ///< address or name of the caller that requested the writes; empty if the node made them itself
};

/// The sender has applied all writes of `origin` up to `to`.
struct Applied {
  Origin origin;
  std::uint64_t to = 0;
};

/// Requests everything that `known` does not cover. The receiver sends StateChunks with this id. A newer pull of the
/// same peer replaces an older one.
struct Pull {
  std::uint64_t id = 0;
  VersionVector known;
};

/// A part of the response to a Pull. Chunks are accepted only in the order of `index`.
struct StateChunk {
  /// Sent with the first chunk.
  struct Head {
    VersionVector cover;   ///< after all chunks, the receiver has everything that this covers
    VersionVector floors;  ///< the sender has dropped tombstones up to these clocks
    /// The chunks are the full state. So if `cover` covers a record that is in none of them, it was deleted.
    bool full = false;
  };

  std::uint64_t pull = 0;
  std::uint64_t index = 0;
  std::optional<Head> head;
  std::vector<KeyedRecord> records;
  bool last = false;
};

/// The receiver has applied this chunk and all earlier ones. The sender never has more than a few unconfirmed chunks.
struct ChunkApplied {
  std::uint64_t pull = 0;
  std::uint64_t index = 0;
};

/// The leases whose home node is one boot of a node: their number, and a sum of hashes of their keys and home versions.
struct HomeLeases {
  std::uint64_t count = 0;
  std::uint64_t sum = 0;

  bool operator==(const HomeLeases&) const = default;
};

/// Whether instances of an earlier life of the cluster may still be missing. See server/core/cluster/refill.hpp.
enum class RefillPhase : std::uint8_t {
  complete,
  unread,     ///< the cluster has started without data, and no reader has got an instance from it yet
  read,       ///< it has started without data, and has given a reader a list with instances
  refilling,  ///< a client of an earlier life has shown up
};

/// What a beacon adds every two seconds, and always while `refill` is not complete.
struct BeaconNotes {
  std::uint64_t wall_s = 0;  ///< the sender's wall clock in seconds; 0 if that has stepped and is in doubt
  RefillPhase refill = RefillPhase::complete;
  std::uint64_t refill_s = 0;  ///< how long it is still refilling

  bool operator==(const BeaconNotes&) const = default;
};

/// Sent twice a second. It shows what the sender knows, and confirms all leases of which it is the home node. Its size
/// does not depend on their number.
struct Beacon {
  std::uint64_t tick = 0;  ///< the number of this beacon among those of the same boot
  bool ready = false;      ///< the sender responds to reads
  /// `known` is complete; otherwise it has only the changes since the last beacon on this link.
  bool full = false;
  bool repeat = false;             ///< the sender missed a beacon, and requests a full one
  std::uint64_t known_digest = 0;  ///< VersionVector::digest() of all that the sender knows
  VersionVector known;
  std::uint64_t content = 0;  ///< the root of the digest tree of the sender
  HomeLeases leases;
  std::vector<std::pair<Origin, std::uint64_t>> relayed;  ///< the last ticks that the sender got from other nodes
  std::optional<BeaconNotes> notes = {};
};

/// Heartbeats that the sender received for leases of another home node, with their ages. On the wire, ages are
/// milliseconds.
struct Renewals {
  std::vector<std::pair<Key, std::chrono::microseconds>> renewed;
};

/// States of leases of which the sender is the home node.
struct LeaseStates {
  bool full = false;  ///< `true` if all leases that are not listed are ok
  std::vector<std::pair<Key, model::LeaseState>> lease_states;
};

/// Requests the sums of the 16 children of some places in the digest tree, at a level from 0 (the root) to 4 (the
/// leaves).
struct DigestAsk {
  std::uint64_t run = 0;  ///< the comparison that it belongs to
  std::uint8_t level = 0;
  std::vector<std::uint32_t> places;
};

/// The response for levels above the leaves: 16 sums per place, in the order of the request.
struct Digests {
  std::uint64_t run = 0;  ///< the comparison that it belongs to
  std::uint8_t level = 0;
  std::vector<std::uint32_t> places;
  std::vector<std::uint64_t> sums;
};

/// The response for the leaves. For each live record in them, it has the hash of the key and the digest of the record.
struct LeafDigests {
  std::uint64_t run = 0;  ///< the comparison that it belongs to
  std::vector<std::uint32_t> places;
  std::vector<std::pair<std::uint64_t, std::uint64_t>> records;
};

/// Records that differ between two nodes. The receiver merges them. Then it sends back the records of which it has
/// newer parts, and those that are `wanted`.
struct Repair {
  std::uint64_t run = 0;  ///< the comparison that it belongs to
  std::vector<KeyedRecord> records;
  std::vector<std::uint64_t> wanted;  ///< hashes of the keys of the records that the sender requests
};

/// Information of one node that all nodes show to operators. It replaces the last report of that node.
struct Report {
  struct Address {
    std::uint64_t node = 0;
    std::string address;  ///< the address of its API, as its peers know it
    /// Wall-clock time of the last message from an unreachable node; 0 if the node is reachable.
    std::int64_t last_message_ms = 0;

    bool operator==(const Address&) const = default;
  };

  std::vector<model::Preservation> preservations;  ///< preservations of the sender
  /// The addresses of all nodes that the sender has met. Only the first report on a link has them.
  std::vector<Address> addresses;
};
inline constexpr std::size_t report_preservations_max = 256;
inline constexpr std::size_t report_addresses_max = 256;
inline constexpr std::size_t address_bytes_max = 300;

/// Requests that a node end a preservation early. It responds with a Report.
struct Release {
  model::ScopeKind kind = model::ScopeKind::all;
  std::string name;
  std::string by;  ///< address or name of the caller
};

/// What happened when a node connected to the port of an instance.
enum class ProbeResult : std::uint8_t {
  connected,
  refused,  ///< the host responds, but nobody listens at this port
  unknown,  ///< no response, or closed at once, as by a proxy without a server behind it
};

/// What the sender knows of the port of an instance.
enum class PortState : std::uint8_t {
  untried,  ///< it may not probe the port, or cannot
  reached,  ///< it has connected at some time, so the receiver may try too
  open,     ///< it has just connected
  alive,    ///< the instance has responded in another way
  refused,  ///< its probes fail, and one was refused
  silent,   ///< its probes time out
};

struct PortReport {
  PortState state = PortState::untried;
  std::uint64_t port = 0;    ///< a hash of the address and port
  bool second_port = false;  ///< the secure port of an instance that has two
  bool own_address = false;  ///< the instance calls from the address that it registered
  // Only with a failure:
  bool asks = false;            ///< the receiver should probe too, and report
  bool was_reached = false;     ///< some node has connected before
  bool hides = false;           ///< the sender hides the instance because its host is silent
  bool is_dead = false;         ///< it was overdue and hidden while others of its service worked
  std::uint64_t silent_ms = 0;  ///< 0 without a signal of silence; otherwise 1 more than the time since

  bool operator==(const PortReport&) const = default;
};

/// See server/core/health/suspects.hpp.
struct PortReports {
  std::vector<std::pair<Key, PortReport>> reports;
};

enum class CheckStep : std::uint8_t {
  ask,  ///< requests that the receiver run the check, and answer
  answer,
  verdict,  ///< the result of a round of the sender
  report,   ///< the instance has reported to the sender; `target` is a hash of the id of that check
};

/// CheckNote::round of a report that came from the address of its instance, through no proxy.
inline constexpr std::uint64_t direct_report = 1;

struct CheckNote {
  CheckStep step = CheckStep::ask;
  std::uint64_t round = 0;         ///< the same in a request and its answer
  std::uint64_t target = 0;        ///< a hash of the check and its address
  model::CheckResult result = {};  ///< in a request, `failed` has the checks to skip
  // Only in a verdict:
  std::uint64_t node = 0;      ///< the node that saw the result
  std::uint64_t witness = 0;   ///< the node that confirmed a failure, or 0
  std::uint32_t silent_s = 0;  ///< 0 unless the instance is silent: then 1 more than the seconds for which it has been

  bool operator==(const CheckNote&) const = default;
};

/// About the checks of instances.
struct CheckNotes {
  std::vector<std::pair<Key, CheckNote>> notes;
};

/// Requests that a node sync these records to its disk, since the sender's own does not take them.
struct StoreRequest {
  std::uint64_t id = 0;
  std::vector<KeyedRecord> records;
};

/// A StoreResponse with this id only tells whether the sender's disk works.
inline constexpr std::uint64_t disk_state_id = 0;

struct StoreResponse {
  std::uint64_t id = 0;
  bool stored = false;
};

using Message =
    std::variant<Changes, Applied, Pull, StateChunk, ChunkApplied, Beacon, Renewals, LeaseStates, DigestAsk, Digests,
                 LeafDigests, Repair, Report, Release, CheckNotes, StoreRequest, StoreResponse, PortReports>;

}  // namespace muster::peer
