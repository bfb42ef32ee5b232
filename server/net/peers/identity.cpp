#include "server/net/peers/identity.hpp"

#include <algorithm>
#include <stdexcept>

#include "server/net/io/endpoint.hpp"
#include "server/net/peers/admission.hpp"

namespace muster::net {

void check(const PeerIdentity& identity) {
  constexpr std::size_t text_bytes_max = 255;
  const auto fits = [](const std::string& text) {
    return text.size() <= text_bytes_max && std::none_of(text.begin(), text.end(), [](char c) {
             return static_cast<unsigned char>(c) < 0x20 || c == 0x7f;
           });
  };
  if (!fits(identity.cluster) || !fits(identity.version) || !fits(identity.address))
    throw std::invalid_argument(
        "the cluster id, version and address of a node have at most 255 bytes and no control characters");
}

bool accepts_secret(const PeerIdentity& identity, const std::string& secret) {
  return secret == identity.secret || std::ranges::count(identity.other_secrets, secret) > 0;
}

const std::string& secret_to_try(const PeerIdentity& identity, unsigned refusals) {
  const std::size_t turn = refusals % (identity.other_secrets.size() + 1);
  return turn == 0 ? identity.secret : identity.other_secrets[turn - 1];
}

peer::Hello hello_of(const PeerIdentity& identity, const std::optional<boost::asio::ip::tcp::endpoint>& own) {
  peer::Hello hello;
  hello.capabilities = identity.capabilities;
  for (const std::string_view common : peer::common_capabilities) hello.capabilities.emplace_back(common);
  hello.cluster = identity.cluster;
  hello.origin = identity.origin;
  hello.version = identity.version;
  hello.address = identity.address;
  hello.url = identity.url;
  hello.nonce = random_nonce();
  if (own && own->port() != 0) hello.endpoint = text_of(*own);
  return hello;
}

}  // namespace muster::net
