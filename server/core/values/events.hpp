#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "proto/peer/message.hpp"
#include "server/core/base/outbox.hpp"
#include "server/core/base/time.hpp"
#include "server/core/values/change.hpp"
#include "server/core/values/check_run.hpp"
#include "server/core/values/command.hpp"
#include "server/core/values/probe.hpp"
#include "server/core/values/view.hpp"

// What goes into Node::handle(), and what comes out.
namespace muster::core {

using RequestId = std::uint64_t;

/// A command to execute. One Reply with the same id answers it.
struct Request {
  RequestId id = 0;
  CallerPtr caller;
  Command command;
  /// Delays the reply until a peer has applied the write, by confirmation_patience at most. Outcome::nodes tells how
  /// many nodes have it.
  bool confirm = false;
};

inline constexpr Monotonic confirmation_patience{200'000};

/// Tells the node that time has passed. Send it at the time in Effects::wake_up, or earlier.
struct Timer {};

/// A link to a peer is up. Send it before the messages of that link, and again after each reconnect.
struct PeerUp {
  model::Origin peer;
  bool lasting = true;       ///< the peer has a data directory, so it keeps its id when it restarts
  std::string address = {};  ///< the address at which the peer serves
  bool stores = false;       ///< see peer::stores_capability
};
/// The link to a peer is down. Messages that were on their way are lost.
struct PeerDown {
  model::Origin peer;
  bool left = false;  ///< the peer announced that it shuts down, or was removed from the list of peers
};
struct PeerMessage {
  model::Origin peer;
  peer::Message message;
};

/// A connection was closed. Its number is Caller::connection. Not needed if Node::follows() is false.
struct ConnectionClosed {
  std::uint64_t connection = 0;
  bool by_client = true;  ///< false if this node closed it
};

/// A connection from this address has not answered TCP's keep-alive for silence_at_signal, or the same
/// connection answers again. Not needed if Node::watches() is false.
struct HostSilence {
  std::string address;
  bool is_silent = true;
};

/// The node has fallen behind, or has caught up. It is behind if requests or messages have waited too long while it
/// was working, or if it drops some. No lease ends meanwhile. See RunningTime.
struct Backlog {
  bool behind = false;
};

/// What an API has seen of a reader. Not needed once Node::refill() is complete.
enum class Reader : std::uint8_t {
  got_instances,    ///< it got a full list that was not empty
  of_earlier_life,  ///< it has a list that this cluster cannot have given it
};

/// Records to sync to the disk, each in place of what was stored for its key. Without records, it only tests the disk.
using Save = std::shared_ptr<const std::vector<EntryPtr>>;

enum class DiskReport : std::uint8_t {
  saved,      ///< the last Save is synced
  not_saved,  ///< it has failed
  unusable,   ///< the disk is full, or hangs. A Save that is under way still gets its own report
};

using Event = std::variant<Request, Timer, PeerUp, PeerDown, PeerMessage, ConnectionClosed, Probed, Checked, Backlog,
                           Reader, DiskReport, HostSilence>;

struct Reply {
  RequestId id = 0;
  Outcome outcome;
};

/// A preservation that began or ended, at this node or at another one.
struct PreservationChange {
  Preservation preservation;
  bool began = true;
  std::uint64_t node = 0;
  bool own = true;  ///< whether `node` is this node
};

/// How another node can be reached, for operators.
enum class Reach : std::uint8_t {
  linked,
  relayed,      ///< no link to this node, but other nodes relay its beacons
  unreachable,  ///< nothing arrives from it, directly or relayed
  left,         ///< it announced that it shuts down
};
std::string_view to_string(Reach reach);

/// Another node joined, left or came back. Reported a few times a minute per node at most, however often its links
/// flap.
struct NodeChange {
  std::string node;  ///< the address of the node
  Reach reach = Reach::linked;
  bool known = false;        ///< it was reported before
  Monotonic away{0};         ///< how long no message arrived from it, until now or until it came back
  std::uint64_t leases = 0;  ///< number of leases of which it is the home node
};

struct Effects {
  std::vector<Reply> replies;
  std::vector<Change> changes;  ///< what happened to instances
  std::vector<PreservationChange> preservations;
  std::vector<NodeChange> nodes;
  std::vector<Fact> facts;  ///< that were written or have arrived, but for requests
  /// Messages to linked peers. Each peer must get its messages in this order.
  std::vector<Outgoing> messages;
  std::vector<Probe> probes;                  ///< send a Probed event for each
  std::vector<CheckRun> checks;               ///< send a Checked event for each
  Save save = {};                             ///< if it is set, send a DiskReport; no other Save comes before that
  std::optional<Result> durable_result = {};  ///< of a durable write that was just executed; its reply may come later
  /// Send the next Timer at this time or earlier. Replaces earlier values, and is always set.
  Monotonic wake_up{0};
};

}  // namespace muster::core
