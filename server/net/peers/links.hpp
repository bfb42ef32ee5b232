#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/ip/tcp.hpp>

#include "server/net/peers/link.hpp"

namespace muster::net {

using LinkPtr = std::shared_ptr<PeerLink>;

/// A connection, and how it came about.
struct LinkEntry {
  LinkPtr link;
  std::optional<Destination> dialed;  ///< none for an accepted connection
  boost::asio::ip::address from;      ///< the caller's address, for an accepted connection
  bool listed = false;                ///< whether its address was in the list when it came
  std::uint64_t number = 0;           ///< counts accepted connections in order of arrival
  bool promised = false;              ///< this side has accepted the link; the other side may still refuse
  core::Caller client = {};           ///< the other end; for an accepted connection, as a trusted proxy names it
};

/// All connections between this node and others. If there are several links to one node, decides which one stays. If
/// too many nodes connect, decides which connection to close. Accepted connections in their handshake have a limit of
/// their own, so they cannot displace established links. Unlisted addresses cannot displace listed ones.
class Links {
 public:
  /// How many accepted connections may be in their handshake.
  static constexpr std::size_t waiting_max = 32;
  /// How many of them may come from one unlisted address.
  static constexpr std::size_t waiting_of_stranger_max = 4;

  /// `alive` is PeerOptions::alive.
  Links(std::uint64_t own_node, std::chrono::milliseconds alive) : own_node_(own_node), alive_(alive) {}

  LinkEntry& add(LinkEntry entry);
  LinkEntry& at(const PeerLink& link) { return links_.at(&link); }
  bool contains(const PeerLink& link) const { return links_.contains(&link); }
  /// Removes the link, also from up().
  LinkEntry remove(const PeerLink& link);
  std::vector<LinkPtr> clear();
  bool empty() const { return links_.empty(); }
  std::vector<LinkPtr> all() const;
  const std::map<const PeerLink*, LinkEntry>& entries() const { return links_; }

  /// Makes this link the one that up() returns for its node.
  void set_up(const LinkPtr& link) { up_[link->other().origin.node] = link; }
  /// The links that are up, by node id.
  const std::map<std::uint64_t, LinkPtr>& up() const { return up_; }
  PeerLink* up(std::uint64_t node) const;
  PeerLink* up(model::Origin origin) const;
  std::size_t accepted_and_up() const;
  /// Returns the endpoints that linked nodes have reported, at most `max`.
  std::vector<std::string> addresses(std::size_t max) const;

  /// Returns a refusal if another link to the same node must stay instead of this one. Call it when `link` has passed
  /// the handshake's checks. `may_replace` is true if the link may replace one that is up.
  std::optional<LinkRefusal> check(const PeerLink& link, bool may_replace) const;
  /// Whether this link stays if both nodes have dialed each other. The link that the node with the lower id dialed
  /// stays.
  bool wins(const PeerLink& link) const { return link.dialed() == (own_node_ < link.other().origin.node); }

  struct Room {
    bool found = true;
    PeerLink* to_close = nullptr;  ///< close this link to make room; null if not necessary
  };
  /// Finds room for one more accepted connection.
  Room room_for(const boost::asio::ip::address& from, bool listed) const;

 private:
  const std::uint64_t own_node_;
  const std::chrono::milliseconds alive_;
  std::map<const PeerLink*, LinkEntry> links_;
  std::map<std::uint64_t, LinkPtr> up_;  ///< by node id; each is in links_ too
};

}  // namespace muster::net
