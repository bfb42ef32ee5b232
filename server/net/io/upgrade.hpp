#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "server/api/http/http.hpp"
#include "server/net/io/byte_stream.hpp"

// Turns an HTTP connection into a link between two nodes.
namespace muster::net {

/// How many bytes a peer may send between its request and the response. Correct peers send none.
inline constexpr std::size_t early_bytes_max = 1024;

/// A connection whose WebSocket request is valid and has no response yet.
struct UpgradedConnection {
  std::unique_ptr<ByteStream> stream;  ///< it is not in an epoll set
  std::string key;                     ///< Sec-WebSocket-Key
  std::string early;                   ///< bytes read after the request, at most early_bytes_max
  std::string caller;                  ///< the IP address at the other end
  /// When the client certificate of the other end expires.
  std::chrono::sys_seconds certificate_expiry = std::chrono::sys_seconds::max();
  core::CallerPtr client = {};  ///< behind a proxy, see api::ClientAddresses; if null, it is `caller`
};

/// Accepts upgraded connections. Called on the server's loop.
class Upgrades {
 public:
  /// The target at which connections become WebSockets. Of static lifetime.
  virtual std::string_view path() const = 0;
  /// Called before each accept(). If it returns false, the peer gets a 503.
  virtual bool has_room() const = 0;
  virtual void accept(UpgradedConnection connection) = 0;
  /// How many messages have arrived on all of its connections.
  virtual std::uint64_t messages_received() const = 0;

 protected:
  ~Upgrades() = default;
};

struct UpgradeRefusal {
  unsigned status = 0;  ///< 0 if the request is not refused
  std::string_view detail;
};

/// Checks the headers of a request for an upgrade.
UpgradeRefusal check_upgrade(const api::Request& request, bool http_1_0, std::size_t early_bytes);

}  // namespace muster::net
