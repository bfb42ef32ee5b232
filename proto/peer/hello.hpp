#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "proto/model/version.hpp"

// The messages of the handshake between two nodes, as values and as CBOR. Unknown keys are ignored, so that later
// versions can add some.
namespace muster::peer {

inline constexpr std::uint32_t protocol_version = 1;
/// The longest greeting. Longer ones are not read, since the sender is not trusted yet.
inline constexpr std::size_t greeting_bytes_max = 4096;
inline constexpr std::size_t cluster_bytes_max = 255;

/// A greeting with more tokens or neighbours is refused.
inline constexpr std::size_t returned_max = 16;
inline constexpr std::size_t neighbours_max = 24;

using Nonce = std::array<std::uint8_t, 16>;
/// A code of HMAC-SHA256.
using Code = std::array<std::uint8_t, 32>;

/// The first message. The side that has dialed sends it without waiting for the other.
struct Hello {
  std::uint32_t protocol = protocol_version;
  std::vector<std::string> capabilities;  ///< at most 32, with at most 64 bytes each; unknown ones are ignored
  std::string cluster;                    ///< nodes of another cluster are refused
  model::Origin origin;
  std::string version;      ///< version of the program, for display
  std::string address;      ///< address of the node's API; `:port` if it listens on all addresses; may be empty
  bool has_secret = false;  ///< the sender will send a proof, and expects one
  Nonce nonce{};            ///< random, and new for each connection
  /// The IP address and port at which others reach the sender: "10.1.2.3:8761". If it differs from the address that was
  /// dialled, there is a proxy or a load balancer in between.
  std::string endpoint;
  /// A random value that the sender sends only to addresses in its own list. So a node that returns it must be at one
  /// of these addresses.
  std::optional<Nonce> token;
  std::vector<Nonce> returned;          ///< tokens of nodes whose links the sender refused because of their address
  std::vector<std::string> neighbours;  ///< endpoints of the nodes that the sender has links with
  std::string url;                      ///< the URL at which clients reach the sender, if its operator has set one

  bool operator==(const Hello&) const = default;
};

/// The node runs 0.8.0 or later, so it knows facts, splits and the reports of callers.
inline constexpr std::string_view facts_capability = "since-0.8";
/// What every node announces. 0.7.0 sends a peer only the messages that these name. It announces `port-notes` in place
/// of `since-0.8`.
inline constexpr std::array<std::string_view, 8> common_capabilities{
    "extensions", "successors", "data-report", "settings", "watchers", "checks", "notices", facts_capability};
/// The node has a data directory, so it keeps its id when it restarts.
inline constexpr std::string_view lasting_capability = "lasting";
/// The node answers a StoreRequest.
inline constexpr std::string_view stores_capability = "stores";

/// Whether the sender runs 0.7.0 or later. Older nodes are refused, since they lack messages that this one relies on.
bool has_supported_release(const Hello& hello);

/// The members of a Hello that strangers must not see.
struct Details {
  std::string version;
  std::string address;
  std::string endpoint;
  std::string url;
  std::vector<std::string> neighbours;

  bool operator==(const Details&) const = default;
};
/// Exchanges the details of the hello for others.
void swap_details(Hello& hello, Details& details);

/// Proves that the sender knows the secret of the cluster: see `Handshake`.
struct Proof {
  Code code{};
  std::optional<Details> details = {};  ///< if the sender has left them out of its hello
  bool operator==(const Proof&) const = default;
};

/// The sender accepts the link. Replication follows.
struct Welcome {
  bool operator==(const Welcome&) const = default;
};

/// A digest of each setting that all nodes should share, by name. Unlike the other greetings, it is sent on a link that
/// is up: at first, and after each change.
struct SettingDigests {
  std::map<std::string, std::uint64_t> digests;
  bool operator==(const SettingDigests&) const = default;
};

using Greeting = std::variant<Hello, Proof, Welcome, SettingDigests>;

/// Returns none for any other message. That costs nothing for those of the replication, which are not maps.
std::optional<SettingDigests> read_setting_digests(std::string_view bytes);

std::string write_greeting(const Greeting& greeting);

/// Returns the greeting, or a sentence that names the invalid field.
std::variant<Greeting, std::string> read_greeting(std::string_view bytes);

}  // namespace muster::peer
