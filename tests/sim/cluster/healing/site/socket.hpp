#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "tests/sim/cluster/healing/site/site.hpp"

namespace muster::sim::healing {

/// A connection from a host to a node. As with TCP, messages keep their order, and wait while the path is blocked or
/// the node is paused. A request that still waits when its sender closes the connection is never executed.
class Socket : public std::enable_shared_from_this<Socket> {
 public:
  Socket(Site& site, std::string address, std::size_t node) : site_(site), address_(std::move(address)), node_(node) {}

  void send(Call call);
  void close();
  bool is_open() const { return is_open_; }

  std::function<void(Reply)> on_reply;

 private:
  void carry_after(Time delay);
  void carry();
  void carry_requests();
  void queue(Reply reply);

  Site& site_;
  std::string address_;
  std::size_t node_;
  std::weak_ptr<Daemon> daemon_;
  std::uint64_t number_ = 0;  ///< at the daemon; 0 until that has accepted the connection
  std::deque<Call> requests_;
  std::deque<Reply> replies_;
  bool is_open_ = true;  ///< as far as the client knows
  bool is_carrying_ = false;
};

}  // namespace muster::sim::healing
