#include "server/net/io/host_watch.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <optional>
#include <utility>

namespace muster::net {
namespace {

using std::chrono::milliseconds;

/// The kernel asks after this much rest, and then once a second until it has an answer.
constexpr std::chrono::seconds rest{2};
constexpr milliseconds silence{1'400};
/// After this many questions, which is Linux's maximum, the kernel closes the connection. So it is stopped earlier.
constexpr int questions_max = 127, questions_to_stop = 60;
/// Connections that last for one request have ended by then.
constexpr milliseconds first_review{250};
constexpr milliseconds while_unwanted{2'000}, while_in_doubt{200}, while_silent{500};

void set_option(int socket, int level, int name, int value) {
  ::setsockopt(socket, level, name, &value, sizeof value);  // without keep-alive, the host is never found silent
}

void set_keep_alive(int socket, bool is_on) {
  if (is_on) {
    set_option(socket, IPPROTO_TCP, TCP_KEEPIDLE, static_cast<int>(rest.count()));
    set_option(socket, IPPROTO_TCP, TCP_KEEPINTVL, 1);
    set_option(socket, IPPROTO_TCP, TCP_KEEPCNT, questions_max);
  }
  set_option(socket, SOL_SOCKET, SO_KEEPALIVE, is_on ? 1 : 0);
}

std::optional<tcp_info> info_of(int socket) {
  tcp_info info{};
  socklen_t size = sizeof info;
  return ::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 ? std::optional(info) : std::nullopt;
}

milliseconds quiet_time(const tcp_info& info) {
  return milliseconds(std::min(info.tcpi_last_ack_recv, info.tcpi_last_data_recv));
}

}  // namespace

void HostWatch::add(const std::string& address, std::uint64_t connection, int socket, Clock::time_point now) {
  if (!listener_.changed) return;
  const auto [place, is_new] = hosts_.try_emplace(address);
  place->second.sockets.emplace_hint(place->second.sockets.end(), connection, socket);
  by_connection_.emplace(connection, &place->second);
  if (is_new) due_.emplace(now + first_review, &*place);
}

void HostWatch::remove(std::uint64_t connection) {
  const auto place = by_connection_.find(connection);
  if (place == by_connection_.end()) return;
  place->second->sockets.erase(connection);
  by_connection_.erase(place);
}

void HostWatch::pass_time(Clock::time_point now) {
  while (!due_.empty() && due_.top().first <= now) {
    Hosts::value_type* const item = due_.top().second;
    due_.pop();
    if (item->second.sockets.empty())
      hosts_.erase(hosts_.find(item->first));
    else
      due_.emplace(now + review(item->first, item->second, now), item);
  }
}

milliseconds HostWatch::review(const std::string& address, Host& host, Clock::time_point now) {
  const auto watched = host.sockets.find(host.watched);
  const auto [newest, newest_socket] = *host.sockets.rbegin();
  const bool is_wanted = listener_.is_wanted(address);
  const bool has_connected_again = host.newest_at_silence != 0 && newest > host.newest_at_silence;
  if (watched != host.sockets.end() && is_wanted && !has_connected_again) {
    const milliseconds pause = review_watched(address, host, watched->second, now);
    review_spare(host, now);
    return pause;
  }
  if (watched != host.sockets.end()) set_keep_alive(watched->second, false);
  host.newest_at_silence = 0;
  review_spare(host, now);
  host.watched = is_wanted ? newest : 0;
  if (!is_wanted) return while_unwanted;
  set_keep_alive(newest_socket, true);
  return silence;  // the connection may have rested for long, and has not been asked yet
}

milliseconds HostWatch::review_watched(const std::string& address, Host& host, int socket, Clock::time_point now) {
  const auto info = info_of(socket);
  if (!info) return while_unwanted;
  const milliseconds quiet = quiet_time(*info);
  const bool was_silent = host.newest_at_silence != 0;
  // The time alone is not enough, since the kernel asks a peer that does not read ever more rarely.
  const bool is_unanswered = was_silent || info->tcpi_probes >= 2 || info->tcpi_retransmits >= 2;
  const bool is_silent = quiet >= rest + silence && is_unanswered;
  if (is_silent != was_silent) {
    host.newest_at_silence = is_silent ? host.sockets.rbegin()->first : 0;
    host.silent_since = now;
    if (!is_silent) set_keep_alive(socket, true);
    listener_.changed(address, is_silent);
  }
  if (info->tcpi_probes >= questions_to_stop) set_keep_alive(socket, false);
  if (is_silent) return while_silent;
  return quiet < rest + silence ? rest + silence - quiet : while_in_doubt;
}

/// A spare that answers takes over. That is not reported: the probes of the instances decide.
void HostWatch::review_spare(Host& host, Clock::time_point now) {
  const auto spare = host.sockets.find(host.spare);
  if (host.newest_at_silence == 0) {
    if (spare != host.sockets.end()) set_keep_alive(spare->second, false);
    host.spare = 0;
  } else if (spare == host.sockets.end()) {
    const auto other = std::find_if(host.sockets.rbegin(), host.sockets.rend(),
                                    [&](const auto& item) { return item.first != host.watched; });
    if (other == host.sockets.rend()) return;
    host.spare = other->first;
    set_keep_alive(other->second, true);
  } else if (const auto info = info_of(spare->second); info && quiet_time(*info) < now - host.silent_since) {
    set_keep_alive(host.sockets.at(host.watched), false);
    set_keep_alive(spare->second, true);
    host.watched = std::exchange(host.spare, 0);
    host.newest_at_silence = 0;
  } else if (!info || info->tcpi_probes >= questions_to_stop) {
    set_keep_alive(spare->second, false);
  }
}

}  // namespace muster::net
