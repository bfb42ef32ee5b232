#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "client/cpp/src/registry/task.hpp"
#include "muster/client.hpp"
#include "proto/http/resolver.hpp"

namespace muster::registry {

using http::Resolver;

/// Returns the address that the program gives; else that in the environment; else the address from which this host
/// sends to the node.
boost::asio::awaitable<Address> choose_address(std::string given, std::string node, Duration limit, Resolver& resolver,
                                               Stop& stop);

using Place = boost::asio::ip::tcp::endpoint;

/// Returns where an instance's own process may reach these ports. An address of another host may forward to this one,
/// as that of a container's host does, so loopback comes first then.
std::vector<Place> own_places(const std::string& address, const std::vector<std::uint16_t>& ports);

/// Connects and closes again. Returns why that failed.
boost::asio::awaitable<boost::system::error_code> connect_error(boost::asio::io_context& loop, Place place,
                                                                Duration limit);

}  // namespace muster::registry
