#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "tests/sim/cluster/healing/site/socket.hpp"

namespace muster::sim::healing {

/// A reverse proxy in front of the nodes, whose clients share its connections.
struct Proxy {
  static constexpr const char* address = "10.0.8.1";

  bool names_clients = true;                                 ///< in X-Forwarded-For
  bool balances = false;                                     ///< each request goes to any node
  std::map<std::size_t, std::shared_ptr<Socket>> idle = {};  ///< by node
};

/// The part of a program that talks to the nodes. It sends one request at a time, keeps its connection, and goes to the
/// next node after a failure. It must live as long as the site runs.
class Client {
 public:
  using Done = std::function<void(const Reply&)>;
  static constexpr Time usual_timeout = 800ms;

  Client(Site& site, std::string address, Proxy* proxy = nullptr)
      : site_(site), address_(std::move(address)), proxy_(proxy), node_(site.any_node()) {}
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  void send(Call call, Done done, Time timeout = usual_timeout);
  /// Sends a message that gets no response, if there is a connection.
  void post(Call call);
  /// Runs the action later if the program is paused by then, and never if cancel() is called before.
  void after(Time delay, std::function<void()> action);
  /// Forgets all timers, and the request that is under way.
  void cancel();
  /// Closes the connection. The next request goes to this node.
  void move_to(std::size_t node);
  /// Breaks the connection.
  void fail();

  void pause(Time length) { paused_until_ = std::max(paused_until_, site_.now() + length); }
  /// The node gets the requests, but its responses do not arrive.
  void lose_responses(Time length) { deaf_until_ = site_.now() + length; }

  Site& site() const { return site_; }
  const std::string& address() const { return address_; }
  std::size_t node() const { return node_; }
  bool has_proxy() const { return proxy_ != nullptr; }

  /// Gets the parts of a stream, and a failed reply if the connection ends between two requests.
  Done on_stream;

 private:
  void receive(Reply reply);
  void finish(const Reply& reply);

  Site& site_;
  std::string address_;
  Proxy* proxy_;
  std::size_t node_;
  std::shared_ptr<Socket> socket_;
  Done done_;
  std::uint64_t requests_ = 0;
  std::uint64_t cancels_ = 0;
  Time paused_until_{-1};
  Time deaf_until_{0};
  std::deque<Reply> unread_;  ///< what has arrived during a pause
};

}  // namespace muster::sim::healing
