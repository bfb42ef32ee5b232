#include "server/app/process/host_addresses.hpp"

#include <linux/rtnetlink.h>

#include <utility>

#include "server/parts/interface/host_address.hpp"

namespace muster::app {
namespace {

std::set<std::string> read_host_addresses() {
  std::set<std::string> out{"127.0.0.1", "::1", "127.0.1.1"};  // Debian resolves the host's name to the last one
  for (const parts::InterfaceAddress& each : parts::interface_addresses()) out.insert(model::to_string(each.address));
  return out;
}

}  // namespace

HostAddresses::HostAddresses(boost::asio::io_context& loop, std::function<void()> changed)
    : changed_(std::move(changed)), kernel_(loop) {
  sockaddr_nl groups{};
  groups.nl_family = AF_NETLINK;
  groups.nl_groups = RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR;
  boost::system::error_code error;
  kernel_.open({AF_NETLINK, NETLINK_ROUTE}, error);
  if (!error) kernel_.bind({&groups, sizeof groups, NETLINK_ROUTE}, error);
  if (!error) kernel_.non_blocking(true, error);
  if (!error) await_change();
  addresses_ = read_host_addresses();
}

void HostAddresses::await_change() {
  kernel_.async_wait(boost::asio::socket_base::wait_read, [this](boost::system::error_code error) {
    if (error) return;
    // The messages only say that it is time to look again, so they are discarded.
    for (char first_byte = 0; !error || error == boost::asio::error::no_buffer_space;)
      kernel_.receive(boost::asio::buffer(&first_byte, 1), 0, error);
    if (error == boost::asio::error::would_block) await_change();
    if (const auto before = std::exchange(addresses_, read_host_addresses()); before != addresses_) changed_();
  });
}

}  // namespace muster::app
