#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include <boost/asio/ip/tcp.hpp>

// IP addresses and ports: conversion to and from text, and a form in which they can be compared.
namespace muster::net {

/// What a node dials. A proxy may lead each name to another node, so an address is dialed once for each of its names.
struct Destination {
  Destination(boost::asio::ip::tcp::endpoint where, std::string host = {})
      : endpoint(std::move(where)), name(std::move(host)) {}
  bool operator==(const Destination&) const = default;
  bool operator<(const Destination& other) const {
    return std::tie(endpoint, name) < std::tie(other.endpoint, other.name);
  }

  boost::asio::ip::tcp::endpoint endpoint;
  std::string name;  ///< sent in SNI and Host; empty if the list has the IP address itself
};

/// Returns an address in a form that can be compared: an IPv4-mapped IPv6 address becomes IPv4, and the scope id
/// ("%eth0") is removed.
boost::asio::ip::address plain(const boost::asio::ip::address& address);
boost::asio::ip::tcp::endpoint plain(const boost::asio::ip::tcp::endpoint& endpoint);

/// "10.0.0.1:8761", "[::1]:8761".
std::string text_of(const boost::asio::ip::tcp::endpoint& endpoint);
/// Returns none if the text is not an IP address with a port.
std::optional<boost::asio::ip::tcp::endpoint> endpoint_of(std::string_view text);

/// Returns the number after the last colon, or 0 if there is none.
std::uint16_t port_of(std::string_view text);

/// The local endpoint of a connected socket.
std::optional<boost::asio::ip::tcp::endpoint> own_end(int socket);
/// The local address that the kernel would use to dial `to`. Sends nothing.
std::optional<boost::asio::ip::address> own_address_towards(const boost::asio::ip::tcp::endpoint& to);

}  // namespace muster::net
