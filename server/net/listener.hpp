#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>

#include "server/api/http/http.hpp"
#include "server/net/io/byte_stream.hpp"
#include "server/net/io/precedence.hpp"
#include "server/net/overload/accept_limit.hpp"
#include "server/net/overload/flooding_callers.hpp"
#include "server/net/overload/reserved_callers.hpp"

namespace muster::net {

/// Accepts connections, several per wake-up of its loop.
///
/// When the process runs out of file descriptors, the listener answers waiting clients with 503, then pauses briefly.
/// It keeps a spare descriptor for this. Without these responses, the clients would wait until their own time-outs.
class Listener : public std::enable_shared_from_this<Listener> {
 public:
  struct Owner {
    virtual void accepted(std::unique_ptr<ByteStream> stream, const boost::asio::ip::tcp::endpoint& peer) = 0;
    /// `turned_away` is the number of clients that got a 503.
    virtual void accept_failed(const std::string& reason, unsigned turned_away) = 0;

   protected:
    ~Owner() = default;
  };

  /// `owner` must live until close(). If `refuse` is null, clients are turned away without a response.
  Listener(boost::asio::io_context& loop, Owner& owner, api::Refuse refuse, std::shared_ptr<Precedence> precedence);
  ~Listener();
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

  /// Throws boost::system::system_error.
  void open(const boost::asio::ip::tcp::endpoint& endpoint);
  std::uint16_t port() const { return acceptor_.local_endpoint().port(); }
  void close();

  /// Call it each tick. Limits the queue of the kernel: see AcceptLimit and FloodingCallers. Returns whether
  /// connections wait too long there, or are dropped.
  bool check();
  /// Call it when the server has caught up.
  void lift_limit();
  /// Gives new connections from these callers a queue of their own, in place of the callers before. Has no effect if
  /// the kernel cannot do that.
  void reserve_for(std::span<const ReservedCallers::Key> callers);

 private:
  void set_limit(const AcceptLimit& limit);
  void steer();
  std::shared_ptr<Listener> open_beside(Work work);
  void close_others();
  void await();
  void accept_waiting();
  void pause(int error);
  unsigned turn_away();
  void reserve_spare();

  boost::asio::io_context& loop_;
  Owner* owner_;
  const api::Refuse refuse_;
  boost::asio::ip::tcp::acceptor acceptor_;
  boost::asio::steady_timer resume_;
  const std::shared_ptr<Precedence> precedence_;
  Work work_ = Work::accepts;
  AcceptLimit limit_;
  AcceptLimit::Sample sample_;  ///< since `checked_`
  std::chrono::steady_clock::time_point checked_ = std::chrono::steady_clock::now();
  std::uint32_t drops_ = 0;  ///< the count of the kernel at `checked_`
  bool emptied_ = true;      ///< by the last turn
  std::vector<ReservedCallers::Key> reserved_callers_;
  FloodingCallers flooding_callers_;
  std::shared_ptr<Listener> reserved_, flooded_;  ///< they share the port; both are opened when one is first needed
  int spare_ = -1;
};

}  // namespace muster::net
