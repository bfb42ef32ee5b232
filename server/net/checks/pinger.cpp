#include "server/net/checks/pinger.hpp"

#include <linux/errqueue.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

namespace muster::net {
namespace {

using namespace std::chrono_literals;
using boost::asio::ip::udp;

constexpr std::chrono::milliseconds ping_timeout = 500ms, answer_lasts = 1s;
/// Reading all answers together is cheaper than waking up for each.
constexpr auto read_period = 50ms;
constexpr auto host_memory = 60s;

boost::asio::ip::address address_in(const void* socket_address, std::size_t size) {
  udp::endpoint endpoint;
  std::memcpy(endpoint.data(), socket_address, std::min(size, endpoint.capacity()));
  return endpoint.address();
}

}  // namespace

void Pinger::ping(const std::string& address, Prober::Done done) {
  boost::system::error_code error;
  const Address target = boost::asio::ip::make_address(address, error);
  const Clock::time_point now = Clock::now();
  Host& host = hosts_[target];
  const bool is_covered = now - host.answered < answer_lasts || now - host.sent < read_period;
  const bool was_sent = !error && (is_covered || send(target, now));
  if (was_sent && !is_covered) host.sent = now;
  pings_.push_back({target, now, std::move(done), was_sent});
  if (pings_.size() == 1) wait();
}

/// Returns false if this host lacks something. A missing route is no such lack: that ping is lost.
bool Pinger::send(const Address& address, Clock::time_point now) {
  const udp::endpoint target(address, port);
  Socket& socket = sockets_[address.is_v6() ? 1 : 0];
  if (!socket.is_open()) {
    boost::system::error_code error;
    socket.open(target.protocol(), error);
    const int on = 1;
    if (error || ::setsockopt(socket.native_handle(), address.is_v6() ? SOL_IPV6 : SOL_IP,
                              address.is_v6() ? IPV6_RECVERR : IP_RECVERR, &on, sizeof on) != 0) {
      socket.close(error);
      return false;
    }
  }
  const auto try_to_send = [&] {
    const auto size = static_cast<socklen_t>(target.size());
    return ::sendto(socket.native_handle(), nullptr, 0, MSG_DONTWAIT, target.data(), size) == 0;
  };
  // The kernel fails a send to report that an earlier ping has been answered.
  for (int attempt = 0; attempt < 3; ++attempt) {
    if (try_to_send()) return true;
    if (errno == EAGAIN || errno == ENOBUFS || errno == ENOMEM) return false;
    read_answers(socket, now);
  }
  return true;
}

/// An error from a router says that the host cannot be reached, so only those from the host itself count.
void Pinger::read_answers(Socket& socket, Clock::time_point now) {
  while (socket.is_open()) {
    sockaddr_in6 target{};
    alignas(cmsghdr) std::array<char, 128> control{};
    msghdr message{};
    message.msg_name = &target;
    message.msg_namelen = sizeof target;
    message.msg_control = control.data();
    message.msg_controllen = control.size();
    if (::recvmsg(socket.native_handle(), &message, MSG_ERRQUEUE | MSG_DONTWAIT) < 0) return;
    const cmsghdr* header = CMSG_FIRSTHDR(&message);
    if (header == nullptr || header->cmsg_len < CMSG_LEN(sizeof(sock_extended_err) + sizeof(sockaddr_in))) continue;
    const Address sender = address_in(CMSG_DATA(header) + sizeof(sock_extended_err),
                                      header->cmsg_len - CMSG_LEN(sizeof(sock_extended_err)));
    const auto host = hosts_.find(sender);
    if (host != hosts_.end() && sender == address_in(&target, sizeof target)) host->second.answered = now;
  }
}

void Pinger::wait() {
  timer_.expires_after(read_period);
  timer_.async_wait([this](const boost::system::error_code& error) {
    if (!error) review();
  });
}

void Pinger::review() {
  const Clock::time_point now = Clock::now();
  for (Socket& socket : sockets_) read_answers(socket, now);
  std::vector<std::pair<Prober::Done, std::optional<peer::ProbeResult>>> ended;
  std::erase_if(pings_, [&](Ping& ping) {
    const bool is_answered = hosts_[ping.address].answered > ping.sent - answer_lasts;
    if (ping.was_sent && !is_answered && now - ping.sent < ping_timeout) return false;
    const auto result = is_answered ? peer::ProbeResult::connected : peer::ProbeResult::unknown;
    ended.emplace_back(std::move(ping.done), ping.was_sent ? std::optional(result) : std::nullopt);
    return true;
  });
  if (now >= next_cleaning_) {
    next_cleaning_ = now + host_memory;
    std::erase_if(hosts_, [now](const auto& item) { return now - item.second.sent > host_memory; });
  }
  if (!pings_.empty()) wait();
  for (const auto& [done, result] : ended) done(result);
}

}  // namespace muster::net
