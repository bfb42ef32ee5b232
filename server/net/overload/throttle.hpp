#pragma once

#include <chrono>
#include <cstddef>
#include <memory>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/intrusive/list.hpp>

namespace muster::net {

/// Delays the responses to clients that are over a limit. A refusal alone saves little: the client sends its next
/// request at once. But a connection serves nothing else until its response is sent.
///
/// Each response waits for 100 ms or more. They leave in order, 200 MB or 10,000 responses per second at most. Call
/// every member on the loop.
class Throttle : public std::enable_shared_from_this<Throttle> {
 public:
  using Clock = std::chrono::steady_clock;
  using Hook = boost::intrusive::list_base_hook<boost::intrusive::tag<Throttle>,
                                                boost::intrusive::link_mode<boost::intrusive::auto_unlink>>;

  class Waiting : public Hook {
   public:
    /// Sends the response.
    virtual void on_released() = 0;

   protected:
    virtual ~Waiting() = default;
    void leave_throttle() { Hook::unlink(); }

   private:
    friend Throttle;
    Clock::time_point due_;
    Clock::duration cost_{0};
  };

  explicit Throttle(boost::asio::io_context& loop) : timer_(loop) {}
  /// `bytes` is the size of the response.
  void add(Waiting& waiting, std::size_t bytes);

 private:
  void wait_until(Clock::time_point time);
  void release();

  boost::intrusive::list<Waiting, boost::intrusive::base_hook<Hook>, boost::intrusive::constant_time_size<false>>
      queue_;
  boost::asio::steady_timer timer_;
  bool running_ = false;
};

}  // namespace muster::net
