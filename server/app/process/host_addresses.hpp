#pragma once

#include <functional>
#include <set>
#include <string>

#include <boost/asio/generic/raw_protocol.hpp>
#include <boost/asio/io_context.hpp>

namespace muster::app {

/// The IP addresses of this host. They change when a laptop joins another network, or if the node starts before the
/// network does. In a sandbox without netlink sockets, the host seems to have only its loopback addresses.
class HostAddresses {
 public:
  /// Calls `changed` on the loop after each change.
  HostAddresses(boost::asio::io_context& loop, std::function<void()> changed);

  /// As model::to_string() writes them.
  const std::set<std::string>& all() const { return addresses_; }

 private:
  void await_change();

  std::function<void()> changed_;
  boost::asio::generic::raw_protocol::socket kernel_;
  std::set<std::string> addresses_;
};

}  // namespace muster::app
