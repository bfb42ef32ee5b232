#include "server/net/checks/prober.hpp"

#include <chrono>
#include <cstddef>
#include <utility>

#include <boost/asio/ip/address.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>

#include "server/net/io/descriptors.hpp"

namespace muster::net {
namespace {

using boost::asio::ip::tcp;
using boost::system::error_code;
using peer::ProbeResult;

constexpr std::chrono::milliseconds connect_max{500};
/// A proxy without a server behind it accepts a connection and closes it at once.
constexpr std::chrono::milliseconds proxy_closes_within{50};
/// Each probe needs a file descriptor.
constexpr std::size_t open_max = 2'048;
constexpr std::size_t open_always = 16;  ///< so that a node with many connections still finds crashes

}  // namespace

struct Prober::Shared {
  std::size_t open = 0;
  bool stopped = false;
};

/// One call of probe(). It lives until its last callback.
class Prober::Attempt : public std::enable_shared_from_this<Attempt> {
 public:
  Attempt(boost::asio::io_context& loop, std::shared_ptr<Shared> shared, tcp::endpoint target, Done done,
          ProbeResult if_closed)
      : socket_(loop),
        timer_(loop),
        shared_(std::move(shared)),
        target_(std::move(target)),
        done_(std::move(done)),
        if_closed_(if_closed) {
    ++shared_->open;
  }
  ~Attempt() { --shared_->open; }
  Attempt(const Attempt&) = delete;
  Attempt& operator=(const Attempt&) = delete;

  void begin() {
    error_code error;
    socket_.open(target_.protocol(), error);
    if (error || (shared_->open > open_always && is_among_last_descriptors(socket_.native_handle())))
      return end(std::nullopt);
    give_up_after(connect_max, ProbeResult::unknown);
    socket_.async_connect(target_, [self = shared_from_this()](const error_code& result) { self->connected(result); });
  }

 private:
  void connected(const error_code& error) {
    if (!done_) return;
    timer_.cancel();
    if (is_lack_of_this_host(error)) return end(std::nullopt);
    if (error)
      return end(error == boost::asio::error::connection_refused ? ProbeResult::refused : ProbeResult::unknown);
    // If nobody listens on a port of this host, the kernel may pick this port for the probe, which then connects to
    // itself.
    error_code failed;
    if (socket_.local_endpoint(failed) == target_) return end(ProbeResult::refused);
    give_up_after(proxy_closes_within, ProbeResult::connected);
    socket_.async_wait(tcp::socket::wait_read, [self = shared_from_this()](const error_code& result) {
      if (!self->done_ || result) return;
      char byte = 0;
      error_code ended;
      self->socket_.receive(boost::asio::buffer(&byte, 1), tcp::socket::message_peek, ended);
      self->end(ended ? self->if_closed_ : ProbeResult::connected);  // some servers send the first bytes
    });
  }

  void give_up_after(std::chrono::milliseconds span, ProbeResult result) {
    timer_.expires_after(span);
    timer_.async_wait([self = shared_from_this(), result](const error_code& error) {
      if (!error && self->done_) self->end(result);
    });
  }

  void end(std::optional<ProbeResult> result) {
    error_code ignored;
    socket_.close(ignored);
    timer_.cancel();
    if (shared_->stopped) return;
    std::exchange(done_, nullptr)(result);
  }

  tcp::socket socket_;
  boost::asio::steady_timer timer_;
  std::shared_ptr<Shared> shared_;
  tcp::endpoint target_;
  Done done_;  ///< null when the result is known
  ProbeResult if_closed_;
};

Prober::Prober(boost::asio::io_context& loop) : loop_(loop), shared_(std::make_shared<Shared>()) {}

Prober::~Prober() {
  shared_->stopped = true;
}

void Prober::probe(const std::string& address, std::uint16_t port, Done done, ProbeResult if_closed) {
  error_code error;
  const auto ip = boost::asio::ip::make_address(address, error);
  if (error || shared_->open >= open_max) {
    boost::asio::post(loop_, [shared = shared_, done = std::move(done)] {
      if (!shared->stopped) done(std::nullopt);
    });
    return;
  }
  const auto attempt = std::make_shared<Attempt>(loop_, shared_, tcp::endpoint(ip, port), std::move(done), if_closed);
  boost::asio::post(loop_, [attempt] { attempt->begin(); });
}

}  // namespace muster::net
