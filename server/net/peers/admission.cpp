#include "server/net/peers/admission.hpp"

#include <openssl/rand.h>

#include <algorithm>
#include <stdexcept>

#include "server/net/io/endpoint.hpp"

namespace muster::net {

peer::Nonce random_nonce() {
  peer::Nonce out{};
  if (::RAND_bytes(out.data(), static_cast<int>(out.size())) != 1)
    throw std::runtime_error("the system provides no random numbers");
  return out;
}

std::optional<LinkRefusal> Admission::check_network(const core::Caller& other) const {
  if (networks_.empty() || (!other.behind_proxy && model::is_within(other.address, networks_))) return std::nullopt;
  return LinkRefusal{RefusalCause::network, other.behind_proxy
                                                ? "cluster.allow needs the address behind the proxy " + other.address +
                                                      "; see http.trusted_proxies"
                                                : other.address + " is not in cluster.allow of the refusing node"};
}

void Admission::prepare_call(peer::Hello& hello) const {
  if (has_secret_) return;
  hello.token = token_;
  for (const Refused& each : refused_) hello.returned.push_back(each.token);
}

/// Keeps the token of a refused caller. Keeps only a few tokens per address, so that a stranger cannot displace the
/// tokens of others.
void Admission::remember(const boost::asio::ip::address& from, const peer::Nonce& token) {
  const auto same = [&](const Refused& each) { return each.from == from; };
  std::erase_if(refused_, [&](const Refused& each) { return each.token == token; });
  if (std::count_if(refused_.begin(), refused_.end(), same) >= tokens_of_address_max)
    refused_.erase(std::find_if(refused_.begin(), refused_.end(), same));
  refused_.push_back({from, token});
  if (refused_.size() > peer::returned_max) refused_.pop_front();
}

std::optional<LinkRefusal> Admission::check(const peer::Hello& hello, const boost::asio::ip::address& from,
                                            AddressBook& book, AddressBook::Time now) {
  if (has_secret_) return std::nullopt;
  const std::uint16_t port = port_of(hello.address);
  if (book.lists_address(from, port)) return std::nullopt;
  if (std::find(hello.returned.begin(), hello.returned.end(), token_) != hello.returned.end()) return std::nullopt;
  // Both sides log these sentences. The other side receives their first 120 bytes.
  if (book.is_empty())
    return LinkRefusal{
        RefusalCause::unlisted,
        "the node that was called accepts no links: it has neither cluster.secret nor cluster.peers; set one"};
  book.resolve_again(now);
  if (hello.token) remember(from, *hello.token);
  const std::string caller = port == 0 ? from.to_string() : text_of(AddressBook::Endpoint(from, port));
  return LinkRefusal{RefusalCause::unlisted,
                     caller + std::string(not_in_peers) + ": add it there, or set cluster.secret on all nodes",
                     EndCause::caller_not_listed};
}

}  // namespace muster::net
