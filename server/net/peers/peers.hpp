#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "proto/model/ip_address.hpp"
#include "proto/model/version.hpp"
#include "server/net/io/upgrade.hpp"
#include "server/net/peers/address_book.hpp"
#include "server/net/peers/identity.hpp"
#include "server/net/peers/items.hpp"
#include "server/net/peers/link.hpp"
#include "server/net/peers/status.hpp"

namespace muster::net {

struct PeerOptions {
  LinkOptions link;
  DialOptions dial;
  /// How many links that other nodes have dialed may be up. A further one gets a 503. Connections in their handshake
  /// have a limit of their own: see Links::waiting_max.
  std::size_t accepted_max = 32;
  /// If something arrived from a node within this time, the node counts as running. If another boot of the same node
  /// dials meanwhile, one data directory must be a copy of the other, and the caller is refused.
  std::chrono::milliseconds alive{1'000};
};

/// A linked node.
struct PeerInfo {
  model::Origin origin;
  std::string address;  ///< at which the node serves: see PeerLink::address()
  std::string version;
  std::vector<std::string> capabilities;
  std::string remote;       ///< its IP address; with the port if this node dialed
  bool dialed = false;      ///< whether this node dialed the link
  peer::Code key{};         ///< see Handshake::link_key()
  std::string client = {};  ///< its IP address without a port; behind a trusted proxy, the one that the proxy names
};

/// The links to the other nodes of the cluster. Dials the nodes of a list, accepts nodes that dial this one, and keeps
/// one link to each node. Call every member on its loop.
///
/// If two nodes have dialed each other, both keep the link that the node with the lower id dialed. If one node has
/// dialed twice, they keep the newer link. The link of a restarted node replaces the one from before the restart.
class Peers final : public Upgrades {
 public:
  /// Peers calls these functions on the loop, never while the owner is calling Peers. They may call any member, but
  /// must not destroy the Peers.
  struct Owner {
    /// The node has a link: send() works from now on. If the link replaces another one, peer_down() was called for that
    /// one before.
    virtual void peer_up(const PeerInfo& peer) = 0;
    /// The link has ended. Messages that were not flushed are lost. The numbers of send() start again at 1. `reason` is
    /// for operators.
    virtual void peer_down(model::Origin origin, EndCause cause, const std::string& reason) = 0;
    /// One complete message. Its bytes are valid during the call only.
    virtual void on_message(model::Origin origin, std::string_view message) = 0;
    /// flushed(origin) has advanced.
    virtual void on_flushed(model::Origin origin) = 0;
    /// Either side refused a connection or a message. Not called when a duplicate link is closed. Do not log it above
    /// level debug: any stranger can cause it, and a wrong setting causes it at every attempt. `remote` is an IP
    /// address, with the port if this node dialed.
    virtual void peer_refused(const std::string& remote, const std::string& reason) = 0;
    /// This node has refused another for its address: see set_networks(). What that node says of itself is unproven.
    virtual void peer_barred(const PeerInfo&) {}

   protected:
    ~Owner() = default;
  };

  /// Starts with an empty list. `owner` must outlive the Peers. Throws std::invalid_argument if a text of `identity` is
  /// longer than peers accept.
  Peers(boost::asio::io_context& loop, PeerIdentity identity, PeerOptions options, Owner& owner);
  /// Cuts all links without calling the owner.
  ~Peers();

  /// Replaces the list of addresses: see model::parse_peer_address(). Closes the links to nodes that were removed from
  /// the list. If there is a secret, links that those nodes have dialed stay. With `keep_links`, all links stay until a
  /// call without it.
  void set_addresses(std::vector<std::string> addresses, bool keep_links = false);
  /// Replaces the secrets of a node that has one: see PeerIdentity. Links that were made with any other secret end.
  void set_secrets(std::string secret, std::vector<std::string> other_secrets);
  /// Limits the other nodes to these networks, unless there are none. Links with nodes elsewhere end.
  void set_networks(std::vector<model::IpNetwork> networks);

  // Connections that arrive at the server.
  std::string_view path() const override { return peer_path; }
  bool has_room() const override;
  std::uint64_t messages_received() const override;
  void accept(UpgradedConnection connection) override;

  /// Refuses the message that on_message() is handling. Sends the reason to the peer and ends the link; peer_down()
  /// follows.
  void refuse(model::Origin peer, std::string_view reason);
  /// Queues a message of at most item_bytes_max bytes and returns its number. Never blocks. Returns none if the peer
  /// has no link or its queue is full. A full queue ends the link, and peer_down() follows.
  std::optional<std::uint64_t> send(model::Origin to, Message message);
  /// Returns the number of the last message that the peer's socket has accepted, or 0 if there is no link.
  std::uint64_t flushed(model::Origin peer) const;
  /// Returns the number of bytes that wait for the peer's socket, or 0 if there is no link.
  std::size_t queued(model::Origin peer) const;

  PeersStatus status() const;

  /// Stops dialing and accepting, sends the queued messages, then closes each link with the reason `shutting_down`.
  /// Calls peer_down() for each link, and `done` at the end, after `deadline` at the latest.
  void drain(std::chrono::milliseconds deadline, std::function<void()> done);

 private:
  class Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace muster::net
