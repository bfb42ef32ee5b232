#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "server/net/peers/peers.hpp"
#include "server/net/server.hpp"

// Nodes that link with each other: each has a server on a loopback port and a net::Peers. All nodes of a test share one
// event loop. It runs only while the test waits, so nothing changes between two checks.
namespace muster::test {

/// Options with short time-outs and pauses.
net::PeerOptions quick();

class LinkedNode final : public net::Peers::Owner, public api::Handler {
 public:
  LinkedNode(boost::asio::io_context& loop, net::PeerIdentity identity, net::PeerOptions options = quick(),
             std::uint16_t port = 0, const std::string& address = "127.0.0.1");
  ~LinkedNode();

  std::uint16_t port() const { return server_->port(); }
  std::string url() const { return "http://127.0.0.1:" + std::to_string(port()); }
  model::Origin origin() const { return identity_.origin; }
  net::Peers& peers() { return *peers_; }
  net::Server& server() { return *server_; }

  bool has(model::Origin origin) const { return up.contains(origin); }
  /// State of the first address in the list.
  net::PeerAddressStatus first() const { return peers_->status().addresses.at(0); }

  std::map<model::Origin, net::PeerInfo> up;
  std::vector<std::pair<model::Origin, std::string>> downs;
  net::EndCause last_end_cause = net::EndCause::other;
  std::map<model::Origin, std::vector<std::string>> messages;
  std::vector<std::string> refusals;
  std::uint64_t received_bytes = 0;
  unsigned deliveries = 0;
  bool keep_messages = true;
  std::function<void(model::Origin, std::string_view)> received;

 private:
  void peer_up(const net::PeerInfo& peer) override;
  void peer_down(model::Origin origin, net::EndCause cause, const std::string& reason) override;
  void on_message(model::Origin origin, std::string_view message) override;
  void on_flushed(model::Origin origin) override;
  void peer_refused(const std::string& remote, const std::string& reason) override;
  void handle(const api::Request& request, api::Responder& responder) override;

  net::PeerIdentity identity_;
  std::unique_ptr<net::Server> server_;
  std::unique_ptr<net::Peers> peers_;
};

/// An identity with a secret, which is the same for all nodes. Such a node may also link with a node that its list does
/// not name.
net::PeerIdentity identity(std::uint64_t node, std::uint64_t boot = 1);
/// An identity without a secret, as is the default.
net::PeerIdentity open_identity(std::uint64_t node);

/// Runs the loop until `condition` holds. Returns false if that takes longer than Client's time limit.
bool run_until(boost::asio::io_context& loop, const std::function<bool()>& condition);
/// Runs the loop for this long. Use it to check that nothing happens.
void run_for(boost::asio::io_context& loop, std::chrono::milliseconds span);

net::Message message(std::string text);

}  // namespace muster::test
