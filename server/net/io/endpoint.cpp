#include "server/net/io/endpoint.hpp"

#include <sys/socket.h>
#include <unistd.h>

#include <variant>

#include <boost/asio/ip/address.hpp>

#include "proto/model/number.hpp"
#include "proto/model/peer_address.hpp"

namespace muster::net {

namespace ip = boost::asio::ip;
using ip::tcp;

ip::address plain(const ip::address& address) {
  if (!address.is_v6()) return address;
  if (address.to_v6().is_v4_mapped()) return ip::make_address_v4(ip::v4_mapped, address.to_v6());
  return ip::address_v6(address.to_v6().to_bytes());
}

tcp::endpoint plain(const tcp::endpoint& endpoint) {
  return {plain(endpoint.address()), endpoint.port()};
}

std::string text_of(const tcp::endpoint& endpoint) {
  return model::host_in_url(endpoint.address().to_string()) + ":" + std::to_string(endpoint.port());
}

std::optional<tcp::endpoint> endpoint_of(std::string_view text) {
  const auto parsed = model::parse_peer_address(text);
  const auto* address = std::get_if<model::PeerAddress>(&parsed);
  if (!address) return std::nullopt;
  boost::system::error_code error;
  const auto host = ip::make_address(address->host, error);
  if (error) return std::nullopt;
  return tcp::endpoint(host, address->port);
}

std::uint16_t port_of(std::string_view text) {
  const auto colon = text.rfind(':');
  if (colon == std::string_view::npos) return 0;
  return model::leading_number<std::uint16_t>(text.substr(colon + 1), 0);
}

std::optional<tcp::endpoint> own_end(int socket) {
  tcp::endpoint out;
  socklen_t size = static_cast<socklen_t>(out.capacity());
  if (::getsockname(socket, out.data(), &size) != 0) return std::nullopt;
  out.resize(size);
  return plain(out);
}

std::optional<ip::address> own_address_towards(const tcp::endpoint& to) {
  // Connecting a datagram socket makes the kernel choose the local address.
  const int socket = ::socket(to.protocol().family(), SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (socket < 0) return std::nullopt;
  const bool connected = ::connect(socket, to.data(), static_cast<socklen_t>(to.size())) == 0;
  const auto end = connected ? own_end(socket) : std::nullopt;
  ::close(socket);
  return end ? std::optional(end->address()) : std::nullopt;
}

}  // namespace muster::net
