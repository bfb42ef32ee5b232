#pragma once

#include <optional>
#include <string>
#include <vector>

#include <boost/asio/ip/tcp.hpp>

#include "proto/peer/hello.hpp"

namespace muster::net {

/// How this node introduces itself to its peers.
struct PeerIdentity {
  model::Origin origin;
  std::string cluster = "muster";  ///< nodes of other clusters are refused; at most peer::cluster_bytes_max
  std::string secret;              ///< never sent; if empty, peers must have none either: see Admission
  std::string version;             ///< version of the program
  std::string address;  ///< HOST:PORT at which it serves, `:PORT` if it listens on every address; may be empty
  std::vector<std::string> capabilities;   ///< beside peer::common_capabilities
  bool tls = false;                        ///< whether it dials with TLS
  std::vector<std::string> other_secrets;  ///< peers may have one of these instead of `secret`
  std::string url;                         ///< at which clients reach it; may be empty
};

/// Throws std::invalid_argument if a text is longer than peers accept.
void check(const PeerIdentity& identity);

bool accepts_secret(const PeerIdentity& identity, const std::string& secret);
/// A dialing node can prove only one secret. It begins with its own, and takes the next one after each refusal.
const std::string& secret_to_try(const PeerIdentity& identity, unsigned refusals);

/// The hello for one connection. `own` is its local endpoint, if known.
peer::Hello hello_of(const PeerIdentity& identity, const std::optional<boost::asio::ip::tcp::endpoint>& own);

}  // namespace muster::net
