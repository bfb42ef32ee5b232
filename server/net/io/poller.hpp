#pragma once

#include <sys/epoll.h>

#include <array>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>

#include "server/net/io/precedence.hpp"
#include "server/net/io/queue_mark.hpp"

namespace muster::net {

/// Notifies sessions when their sockets can be read or written. Call every member on its loop.
///
/// Asio makes a system call each time that it starts to wait. If it waited for each socket, a heartbeat would cost four
/// system calls instead of three. So the poller has an epoll set of its own for all sockets, and Asio waits for this
/// set.
class Poller : public std::enable_shared_from_this<Poller> {
 public:
  /// What changed since the last notification. Notifications are edge-triggered, see epoll(7): a session that stops
  /// reading before the socket is empty is not notified again about the rest, and must resume by itself.
  struct Ready {
    bool input;   ///< false if the socket has only become writable
    bool ended;   ///< the client closed its side, or the connection broke: reading on will reach the end
    bool broken;  ///< nothing can be sent any more
  };
  class Watched {
   public:
    virtual void on_ready(Ready ready) = 0;

   protected:
    ~Watched() = default;
  };

  /// Throws boost::system::system_error when the process is out of file descriptors.
  Poller(boost::asio::io_context& loop, std::shared_ptr<Precedence> precedence, Work work);
  ~Poller();
  Poller(const Poller&) = delete;
  Poller& operator=(const Poller&) = delete;

  void start() { await(); }
  void stop();

  /// Returns false with errno set if the kernel refuses. `watched` must live until remove().
  bool add(int descriptor, Watched& watched);
  /// Call it before closing the descriptor; on_ready() may call it too. `watched` is not notified afterwards.
  void remove(int descriptor, Watched& watched);

  /// Makes the poller notify `watched` once more, in its turn, if the socket can be read or written.
  void report_again(int descriptor, Watched& watched);
  /// While the poller notifies several sockets in a row, calls `action` after the last. Otherwise calls it at once.
  void at_end_of_turn(std::move_only_function<void()> action) {
    is_in_shared_turn_ ? at_end_.push_back(std::move(action)) : action();
  }

  /// Call it each tick. Returns whether ready sockets wait too long for their notification.
  bool check(const CoarseClock& clock);

 private:
  /// The kernel reports sockets in the order in which they became ready. So a descriptor that is always ready marks the
  /// end of that queue.
  struct Mark final : Watched, QueueMark {
    void on_ready(Ready) override { clear(); }
    int descriptor = -1;  ///< opened when first needed
  };

  static constexpr int events_per_turn = 64;

  void await();
  void deliver();
  void deliver_later();

  boost::asio::posix::stream_descriptor set_;
  const std::shared_ptr<Precedence> precedence_;
  const Work work_;
  Mark mark_;
  std::array<epoll_event, events_per_turn> events_;
  int next_ = 0;  ///< events_[next_, end_) are not delivered yet
  int end_ = 0;
  bool is_in_shared_turn_ = false;
  std::vector<std::move_only_function<void()>> at_end_;
};

}  // namespace muster::net
