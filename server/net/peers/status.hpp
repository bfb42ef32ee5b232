#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "proto/model/version.hpp"
#include "server/net/peers/end_cause.hpp"

// The state of the links between nodes, for documents and logs.
namespace muster::net {

enum class PeerState : std::uint8_t {
  connecting,   ///< being dialed for the first time, or again after its link was lost
  connected,    ///< its node has a link, dialed by either side
  refused,      ///< a server answers there, but either side refused the link
  ourselves,    ///< it leads to this node
  unavailable,  ///< the last attempt to dial it failed
  unresolved,   ///< the name has not been resolved
  invalid,      ///< the text is not an address
};

inline constexpr std::array peer_states{PeerState::connecting, PeerState::connected,   PeerState::refused,
                                        PeerState::ourselves,  PeerState::unavailable, PeerState::unresolved,
                                        PeerState::invalid};
/// "connecting", "connected", …
const char* to_string(PeerState state);

struct PeerEndpointStatus {
  std::string endpoint;  ///< "10.0.0.2:8761"
  PeerState state = PeerState::connecting;
  std::string reason;                 ///< of the last failure; empty if there was none since it was connected
  std::optional<model::Origin> node;  ///< the node that answered there last
  bool only_ourselves = false;        ///< this node has answered there, and no other ever has
  EndCause end_cause = EndCause::other;
};

/// One entry of the list of peers.
struct PeerAddressStatus {
  std::string address;                      ///< as it was configured
  PeerState state = PeerState::connecting;  ///< the best state of its endpoints
  std::string reason;
  std::vector<PeerEndpointStatus> endpoints;  ///< all addresses of the name
  bool indirect = false;                      ///< it is a name or a balancer: it may lead to other nodes later
  EndCause end_cause = EndCause::other;
};

/// The traffic of a link since it came up, including the framing.
struct LinkCounts {
  std::uint64_t bytes_in = 0;
  std::uint64_t bytes_out = 0;  ///< accepted by the socket
  std::uint64_t messages_in = 0;
  std::uint64_t messages_out = 0;
};

struct PeerLinkStatus {
  model::Origin origin;
  bool dialed = false;  ///< by this node
  std::string remote;   ///< IP address; with the port if this node dialed
  std::string address;  ///< HOST:PORT at which the other node serves, as it reports
  std::string url;      ///< at which clients reach the other node; empty if it announces none
  std::string version;
  std::vector<std::string> capabilities;
  std::chrono::milliseconds up{0};            ///< how long the link has been up
  std::chrono::milliseconds received_ago{0};  ///< since the last byte arrived
  std::size_t queue_bytes = 0;
  LinkCounts counts;
};

/// Why a connection between two nodes was refused.
enum class RefusalCause : std::uint8_t {
  unlisted,    ///< there is no secret, and the caller's address is not in the list of peers
  secret,      ///< the secrets differ, or only one side has one
  cluster,     ///< the cluster ids differ
  copy,        ///< both use copies of one data directory
  protocol,    ///< the protocol versions differ, or the other side's release is too old
  greeting,    ///< the greeting was invalid, or did not come in time
  room,        ///< closed to make room for others
  message,     ///< a message on a link that was up, for example with a clock far ahead
  other_side,  ///< the other side refused and sent its reason
  other,
  network,  ///< the address of the other side is not in cluster.allow
};
inline constexpr std::size_t refusal_causes = 11;
struct LinkRefusal {
  RefusalCause cause = RefusalCause::other;
  std::string reason;
  EndCause end_cause = EndCause::other;
};
/// The number of refusals since start, by cause.
using RefusalCounts = std::array<std::uint64_t, refusal_causes>;

/// "unlisted", "secret", …
const char* to_string(RefusalCause cause);

/// Connections of one node that were refused for the same reason. The entry is dropped when the node gets a link. An
/// entry for refused messages is dropped some time after the last one.
struct PeerRefusalStatus {
  std::string remote;      ///< IP address; with the port if this node dialed
  std::string address;     ///< HOST:PORT at which the other node serves, as it reports; may be empty
  std::uint64_t node = 0;  ///< 0 if not known
  bool dialed = false;     ///< by this node
  RefusalCause cause = RefusalCause::other;
  std::string reason;
  std::uint64_t count = 0;
  std::chrono::milliseconds first_ago{0};
  std::chrono::milliseconds last_ago{0};
  EndCause end_cause = EndCause::other;
};

struct PeersStatus {
  std::vector<PeerAddressStatus> addresses;
  std::vector<PeerEndpointStatus> discovered;  ///< addresses of other nodes that are not in the list
  std::vector<PeerLinkStatus> links;           ///< by node id
  std::vector<PeerRefusalStatus> refusals;     ///< the latest
  RefusalCounts refusal_counts{};
};

}  // namespace muster::net
