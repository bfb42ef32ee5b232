#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <string>
#include <unordered_map>
#include <vector>

#include <boost/asio/ip/udp.hpp>
#include <boost/asio/steady_timer.hpp>

#include "server/net/checks/prober.hpp"

namespace muster::net {

/// Finds out whether a host runs, without touching any program on it. As traceroute does, it sends an empty datagram
/// to a closed UDP port, which the host's kernel answers with an ICMP error. That needs no privilege, and costs a
/// fraction of a connection. Call every member on the loop.
///
/// Linux sends a peer one such error a second. So an answer also serves the pings of the next second.
class Pinger {
 public:
  /// That of Consul's agents, so a firewall that was set up for Consul lets the pings through.
  static constexpr std::uint16_t port = 8301;

  /// `loop` must outlive this object.
  explicit Pinger(boost::asio::io_context& loop) : sockets_{Socket(loop), Socket(loop)}, timer_(loop) {}

  /// Calls `done` later, unless this object is destroyed before: with `connected` for an answer, with `unknown` after
  /// half a second without one, and with no result if this host could not send.
  void ping(const std::string& address, Prober::Done done);

 private:
  using Socket = boost::asio::ip::udp::socket;
  using Clock = std::chrono::steady_clock;
  using Address = boost::asio::ip::address;
  struct Ping {
    Address address;
    Clock::time_point sent;
    Prober::Done done;
    bool was_sent = true;
  };
  struct Host {
    Clock::time_point sent, answered;
  };

  bool send(const Address& address, Clock::time_point now);
  void read_answers(Socket& socket, Clock::time_point now);
  void wait();
  void review();

  std::array<Socket, 2> sockets_;  ///< for IPv4 and IPv6; opened at the first use
  boost::asio::steady_timer timer_;
  std::vector<Ping> pings_;                  ///< the timer runs while there are any
  std::unordered_map<Address, Host> hosts_;  ///< that were pinged lately
  Clock::time_point next_cleaning_;
};

}  // namespace muster::net
