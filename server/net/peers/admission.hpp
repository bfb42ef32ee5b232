#pragma once

#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/ip/address.hpp>

#include "proto/model/ip_address.hpp"
#include "proto/peer/hello.hpp"
#include "server/core/values/command.hpp"
#include "server/net/peers/address_book.hpp"

namespace muster::net {

peer::Nonce random_nonce();

/// Decides which nodes may link with this one. They must be within the allowed networks, if there are any. If there is
/// a cluster secret, it accepts all of these, because the handshake has checked the secret. Otherwise it accepts only
/// nodes whose address is in the list of peers.
///
/// A node may call from an address that is not listed, because it has several addresses or is behind NAT. Two such
/// nodes would always refuse each other. Tokens prevent this:
///
/// 1. Node A calls node B at its listed address and sends a token. B does not know A's address. It refuses the call and
///    keeps the token.
/// 2. B calls A and returns the token.
/// 3. A recognises its token. So the caller is a node that A has reached at a listed address, and A accepts it.
class Admission {
 public:
  explicit Admission(bool has_secret) : has_secret_(has_secret), token_(random_nonce()) {}

  /// Empty allows every address.
  void set_networks(std::vector<model::IpNetwork> networks) { networks_ = std::move(networks); }
  /// Returns the reason to refuse a node for its address, whichever side has dialed.
  std::optional<LinkRefusal> check_network(const core::Caller& other) const;

  /// Prepares the `hello` of an outgoing call: adds this node's token and the tokens to return.
  void prepare_call(peer::Hello& hello) const;
  /// Returns the reason to refuse the node that calls from the address `from`, or nothing to accept it.
  std::optional<LinkRefusal> check(const peer::Hello& hello, const boost::asio::ip::address& from, AddressBook& book,
                                   AddressBook::Time now);

  /// Whether the hello for a caller may have details. Otherwise the caller gets them after it has proved the secret.
  bool may_show_details(const AddressBook& book) const { return !has_secret_ && !book.is_empty(); }

 private:
  std::vector<model::IpNetwork> networks_;
  const bool has_secret_;
  const peer::Nonce token_;
  static constexpr std::ptrdiff_t tokens_of_address_max = 4;  ///< several nodes may call from one address

  void remember(const boost::asio::ip::address& from, const peer::Nonce& token);

  struct Refused {
    boost::asio::ip::address from;
    peer::Nonce token;
  };
  std::deque<Refused> refused_;  ///< the oldest first; at most peer::returned_max
};

}  // namespace muster::net
