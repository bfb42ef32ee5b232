#include "server/net/dns/port.hpp"

#include <boost/system/system_error.hpp>

#include "server/net/dns/tcp_port.hpp"
#include "server/net/dns/udp_port.hpp"
#include "server/net/io/ports.hpp"

namespace muster::net::dns {
namespace {

/// The system picks a port that is free for TCP, so it may be taken for UDP.
constexpr unsigned free_port_attempts = 100;

const char* advice_for(const boost::system::error_code& error) {
  return error == boost::asio::error::address_in_use ? ". Stop what uses it, or choose another port" : "";
}

}  // namespace

Port::Port(boost::asio::io_context& loop, api::dns::DnsApi& api, const std::string& address, std::uint16_t number,
           std::size_t connections_max) {
  namespace ip = boost::asio::ip;
  for (unsigned attempt = 1; !udp_; ++attempt) {
    try {
      tcp_ =
          std::make_shared<TcpPort>(loop, api, ip::tcp::endpoint(ip::make_address(address), number), connections_max);
      udp_ = std::make_shared<UdpPort>(loop, api, ip::udp::endpoint(ip::make_address(address), tcp_->number()));
    } catch (const boost::system::system_error& error) {
      if (number != 0 || attempt == free_port_attempts)
        throw CannotListen("cannot listen on " + std::string(tcp_ ? "UDP" : "TCP") + " port " + std::to_string(number) +
                           " of " + address + ": " + error.code().message() + advice_for(error.code()));
    }
  }
}

void Port::start() {
  tcp_->start();
  udp_->start();
}

Port::~Port() = default;

std::uint16_t Port::number() const {
  return tcp_->number();
}

std::size_t Port::connections() const {
  return tcp_->connections();
}

}  // namespace muster::net::dns
