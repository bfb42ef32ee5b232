#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <queue>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>

namespace muster::net {

/// Notices when a host that has a connection to this node stops responding. It turns on TCP's keep-alive for one
/// connection from each address, so the kernel at the other end answers, and a frozen process still counts as a running
/// host. It turns keep-alive off before the kernel would give the connection up. Runs on the server's loop.
class HostWatch {
 public:
  using Clock = std::chrono::steady_clock;
  struct Listener {
    /// Other addresses cost no packets.
    std::function<bool(const std::string& address)> is_wanted;
    /// A host is silent after 1.4 s without an answer. Only the same connection can end that: a new one may come from
    /// the host's next boot, in which its instances do not run.
    std::function<void(const std::string& address, bool is_silent)> changed;
  };

  /// Without a listener, nothing is watched. It must not call this object.
  void set_listener(Listener listener) { listener_ = std::move(listener); }

  /// `socket` must stay open until remove(). Later connections have higher numbers.
  void add(const std::string& address, std::uint64_t connection, int socket, Clock::time_point now);
  void remove(std::uint64_t connection);
  /// Call it a few times a second.
  void pass_time(Clock::time_point now);

 private:
  struct Host {
    std::map<std::uint64_t, int> sockets;  ///< by the number of the connection
    std::uint64_t watched = 0;             ///< the connection that has keep-alive
    std::uint64_t newest_at_silence = 0;   ///< the newest connection when it fell silent; 0 while it answers
    /// Another connection that has keep-alive during the silence, since a firewall may have forgotten only the first.
    std::uint64_t spare = 0;
    Clock::time_point silent_since = {};
  };
  using Hosts = std::unordered_map<std::string, Host>;
  using Due = std::pair<Clock::time_point, Hosts::value_type*>;

  /// These return the time until the next review.
  std::chrono::milliseconds review(const std::string& address, Host& host, Clock::time_point now);
  std::chrono::milliseconds review_watched(const std::string& address, Host& host, int socket, Clock::time_point now);
  static void review_spare(Host& host, Clock::time_point now);

  Listener listener_;
  Hosts hosts_;
  boost::unordered_flat_map<std::uint64_t, Host*> by_connection_;
  std::priority_queue<Due, std::vector<Due>, std::greater<>> due_;  ///< one for each host
};

}  // namespace muster::net
