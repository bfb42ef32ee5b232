#include "server/net/listener.hpp"

#include <fcntl.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <optional>
#include <string_view>
#include <system_error>
#include <utility>

#include <boost/asio/post.hpp>

#include "server/net/http/response_writer.hpp"
#include "server/net/overload/departures.hpp"

namespace muster::net {
namespace {

using boost::asio::ip::tcp;
using boost::system::error_code;

// A burst of new clients must not delay the existing ones.
constexpr unsigned accepts_per_turn = 64;
// A connection costs much more after it is accepted. Those that the server cannot serve soon are left to the kernel.
constexpr unsigned accepts_per_busy_turn = 8;
// Long enough to save processor time, short enough that clients do not time out.
constexpr std::chrono::milliseconds pause_time{100};

/// Returns null and sets errno on failure.
std::unique_ptr<ByteStream> accept_one(int acceptor, tcp::endpoint& peer) {
  auto size = static_cast<socklen_t>(peer.capacity());
  const int descriptor = ::accept4(acceptor, peer.data(), &size, SOCK_NONBLOCK | SOCK_CLOEXEC);
  if (descriptor < 0) return nullptr;
  peer.resize(size);
  const int on = 1;  // Fails if the client has gone already; the session will notice.
  static_cast<void>(::setsockopt(descriptor, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on));
  return std::make_unique<TcpStream>(descriptor);
}

/// Whether the error is about one connection, not the listening socket: see accept(2).
bool concerns_one_connection(int error) {
  switch (error) {
    case EINTR:
    case ECONNABORTED:
    case EPERM:
    case EPROTO:
    case ENETDOWN:
    case ENOPROTOOPT:
    case EHOSTDOWN:
    case ENONET:
    case EHOSTUNREACH:
    case ENETUNREACH:
    case ETIMEDOUT:
      return true;
    default:
      return false;
  }
}

/// Whether the client has left already, and has sent nothing that outlives it: see Session::process(). Even a short
/// queue has many of these, since the kernel of a client repeats its last packets until they find room.
bool is_worthless(int connection) {
  if (!has_left(connection)) return false;
  char bytes[4096];
  const ssize_t count = ::recv(connection, bytes, sizeof bytes, MSG_PEEK);
  const std::string_view sent(bytes, count > 0 ? static_cast<std::size_t>(count) : 0);
  return !sent.starts_with("DELETE ") && !(sent.starts_with("PUT ") && sent.ends_with("\r\n\r\n"));
}

struct AcceptQueue {
  std::size_t length, limit;
};

AcceptQueue queue_of(int acceptor) {
  tcp_info info{};
  socklen_t size = sizeof info;
  ::getsockopt(acceptor, IPPROTO_TCP, TCP_INFO, &info, &size);
  return {info.tcpi_unacked, info.tcpi_sacked};  // their meaning for a listening socket
}

std::uint32_t dropped_connections(int acceptor) {
  std::uint32_t figures[SK_MEMINFO_VARS]{};
  socklen_t size = sizeof figures;
  ::getsockopt(acceptor, SOL_SOCKET, SO_MEMINFO, figures, &size);
  return figures[SK_MEMINFO_DROPS];
}

bool share_port(int acceptor, bool shared) {
  const int on = shared ? 1 : 0;
  return ::setsockopt(acceptor, SOL_SOCKET, SO_REUSEPORT, &on, sizeof on) == 0;
}

}  // namespace

Listener::Listener(boost::asio::io_context& loop, Owner& owner, api::Refuse refuse,
                   std::shared_ptr<Precedence> precedence)
    : loop_(loop),
      owner_(&owner),
      refuse_(refuse),
      acceptor_(loop),
      resume_(loop),
      precedence_(std::move(precedence)) {}

Listener::~Listener() {
  if (spare_ >= 0) ::close(spare_);
}

void Listener::open(const tcp::endpoint& endpoint) {
  tcp::acceptor acceptor(loop_);
  acceptor.open(endpoint.protocol());
  acceptor.set_option(tcp::acceptor::reuse_address(true));
  if (work_ != Work::accepts) share_port(acceptor.native_handle(), true);
  acceptor.bind(endpoint);
  acceptor.listen(static_cast<int>(work_ == Work::reserved_accepts ? ReservedCallers::callers_max : limit_.value()));
  acceptor.native_non_blocking(true);
  acceptor_ = std::move(acceptor);
  reserve_spare();
  await();
}

void Listener::close() {
  owner_ = nullptr;
  error_code ignored;
  acceptor_.close(ignored);
  resume_.cancel();
  close_others();
}

bool Listener::check() {
  if (!owner_) return false;
  const int descriptor = acceptor_.native_handle();
  const auto now = std::chrono::steady_clock::now();
  const std::uint32_t drops = dropped_connections(descriptor);
  sample_.elapsed = std::chrono::duration_cast<std::chrono::milliseconds>(now - std::exchange(checked_, now));
  const AcceptQueue queue = queue_of(descriptor);
  sample_.queued = queue.length;
  sample_.allowed = queue.limit;
  sample_.dropped = std::exchange(drops_, drops) != drops;
  const std::size_t before = limit_.value();
  const bool overloaded = limit_.add(std::exchange(sample_, {}));
  if (limit_.value() != before) set_limit(limit_);
  if (overloaded && flooding_callers_.find_more()) {
    steer();
    if (flooded_) flooded_->set_limit(limit_);
  }
  return (flooded_ && flooded_->check()) || overloaded;
}

void Listener::set_limit(const AcceptLimit& limit) {
  limit_ = limit;
  if (owner_) ::listen(acceptor_.native_handle(), static_cast<int>(limit_.value()));
}

void Listener::lift_limit() {
  set_limit({});
  flooding_callers_ = {};
  steer();
}

void Listener::reserve_for(std::span<const ReservedCallers::Key> callers) {
  reserved_callers_.assign(callers.begin(), callers.end());
  steer();
}

void Listener::steer() {
  if (!owner_) return;
  if (!reserved_) {
    if (reserved_callers_.empty() && flooding_callers_.keys().empty()) return;
    // The port is shared only now that it is bound. So another musterd, which binds without sharing, finds it taken.
    if (!share_port(acceptor_.native_handle(), true)) return;
    reserved_ = open_beside(Work::reserved_accepts);
    if (reserved_) flooded_ = open_beside(Work::flood_accepts);
  }
  if (flooded_ && steer_connections(acceptor_.native_handle(), reserved_callers_, flooding_callers_.keys())) return;
  close_others();  // each would get a part of all connections
}

/// Returns null on failure.
std::shared_ptr<Listener> Listener::open_beside(Work work) {
  auto other = std::make_shared<Listener>(loop_, *owner_, refuse_, precedence_);
  other->work_ = work;
  try {
    other->open(acceptor_.local_endpoint());
  } catch (const boost::system::system_error&) {
    return nullptr;
  }
  return other;
}

void Listener::close_others() {
  if (flooded_) std::exchange(flooded_, nullptr)->close();
  if (reserved_) std::exchange(reserved_, nullptr)->close();
}

void Listener::await() {
  acceptor_.async_wait(tcp::acceptor::wait_read, [self = shared_from_this()](const error_code&) {
    if (self->owner_) self->accept_waiting();
  });
}

void Listener::accept_waiting() {
  // Beside a flood that has its own queue, the few other callers need not wait.
  const bool few = emptied_ && !flooding_callers_.keys().empty();
  if (precedence_->sits_out(few ? Work::reserved_accepts : work_))
    return boost::asio::post(loop_, [self = shared_from_this()] {
      if (self->owner_) self->accept_waiting();
    });
  reserve_spare();
  const bool busy = precedence_->behind() || precedence_->crowded(Work::requests);
  emptied_ = false;
  unsigned room = busy ? accepts_per_busy_turn : accepts_per_turn;
  for (unsigned count = 0; count < accepts_per_turn && room > 0 && owner_; ++count) {
    tcp::endpoint peer;
    std::unique_ptr<ByteStream> stream = accept_one(acceptor_.native_handle(), peer);
    if (stream) {
      ++sample_.accepted;
      if (precedence_->behind() && work_ == Work::accepts)
        flooding_callers_.note(ReservedCallers::key_of(peer.address()));
      if (precedence_->behind() && is_worthless(stream->descriptor())) continue;
      --room;
      owner_->accepted(std::move(stream), peer);
    } else if (errno == EAGAIN || errno == EWOULDBLOCK) {
      sample_.emptied = emptied_ = true;
      break;
    } else if (!concerns_one_connection(errno)) {
      return pause(errno);
    }
  }
  if (owner_) await();
}

void Listener::pause(int error) {
  const bool exhausted = error == EMFILE || error == ENFILE || error == ENOBUFS || error == ENOMEM;
  const unsigned turned_away = exhausted ? turn_away() : 0;
  owner_->accept_failed(std::generic_category().message(error), turned_away);
  resume_.expires_after(pause_time);
  resume_.async_wait([self = shared_from_this()](const error_code&) {
    if (self->owner_) self->accept_waiting();
  });
}

unsigned Listener::turn_away() {
  if (spare_ < 0) return 0;
  ::close(std::exchange(spare_, -1));
  unsigned count = 0;
  for (; count < accepts_per_turn; ++count) {
    tcp::endpoint peer;
    const std::unique_ptr<ByteStream> stream = accept_one(acceptor_.native_handle(), peer);
    if (!stream) break;
    if (!refuse_) continue;
    ResponseWriter writer;
    writer.start(refuse_(503, {}, {}), {.without_body = false, .keep_alive = false, .http_1_0 = false}, {});
    writer.write(*stream);
    stream->shut_down();
    // Closing with unread input would reset the connection, and the client might not see the response.
    char scratch[16 * 1024];
    stream->read(scratch);
  }
  reserve_spare();
  return count;
}

/// Fails while no descriptor is free. So it is called again before each batch of connections.
void Listener::reserve_spare() {
  if (spare_ < 0) spare_ = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
}

}  // namespace muster::net
