#include "client/cpp/src/registry/address.hpp"

#include <boost/asio/ip/udp.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <cstdlib>

#include "proto/model/url_parts.hpp"

namespace muster::registry {

namespace {

/// Returns the address from which this host sends to another one, or an empty text. Connecting a UDP socket sends no
/// packet.
std::string route_to(const boost::asio::ip::address& address, std::uint16_t port) {
  using boost::asio::ip::udp;
  boost::asio::io_context unused;
  boost::system::error_code error;
  udp::socket socket(unused);
  socket.connect(udp::endpoint(address, port), error);  // which opens it
  const auto own = error ? udp::endpoint() : socket.local_endpoint(error);
  if (error) return "";
  const std::string text = own.address().to_string();
  return text.substr(0, text.find('%'));  // without the name of the interface
}

}  // namespace

boost::asio::awaitable<Address> choose_address(std::string given, std::string node, Duration limit, Resolver& resolver,
                                               Stop& stop) {
  if (!given.empty()) co_return Address(given, "given");
  for (const char* name : {"MUSTER_ADDRESS", "POD_IP"}) {
    const char* value = std::getenv(name);
    if (value != nullptr && *value != '\0') co_return Address(value, name);
  }
  const model::UrlParts where = model::split_url(node).value();
  const auto addresses = co_await resolver.resolve(std::string(where.host), limit, stop);
  for (const auto& address : addresses) {
    const std::string own = route_to(address, where.port);
    if (!own.empty()) co_return Address(own, "route");
  }
  co_return Address("", "caller");
}

std::vector<Place> own_places(const std::string& address, const std::vector<std::uint16_t>& ports) {
  namespace ip = boost::asio::ip;
  boost::asio::io_context unused;
  boost::system::error_code error;
  const ip::udp::endpoint own(ip::make_address(address, error), 0);
  ip::udp::socket socket(unused);
  socket.open(own.protocol(), error);
  socket.bind(own, error);
  std::vector<Place> places;
  for (const std::uint16_t port : ports) {
    if (error) places.emplace_back(ip::address_v4::loopback(), port);
    if (error) places.emplace_back(ip::address_v6::loopback(), port);
    places.emplace_back(own.address(), port);
  }
  return places;
}

boost::asio::awaitable<boost::system::error_code> connect_error(boost::asio::io_context& loop, Place place,
                                                                Duration limit) {
  const auto socket = std::make_shared<boost::asio::ip::tcp::socket>(loop);
  boost::asio::steady_timer timer(loop, limit);
  timer.async_wait([socket](boost::system::error_code ignored) { socket->close(ignored); });
  boost::system::error_code error;
  co_await socket->async_connect(place, boost::asio::redirect_error(boost::asio::use_awaitable, error));
  co_return error;
}

}  // namespace muster::registry
