#include <array>
#include <chrono>
#include <utility>

#include "server/net/session.hpp"

// A session on a gRPC port, once it is accepted and secured: it moves bytes between the socket and a grpc::Channel.
namespace muster::net {
namespace {

// A connection that always has more input or output must not delay the others.
constexpr std::chrono::microseconds grpc_turn{200};
// A client needs several calls before it has registered or subscribed.
constexpr std::chrono::milliseconds grpc_newcomer_time{2'000};
// What is read at once after a pause. Flow control lets a client send less than this without a response.
constexpr std::size_t backlog_bytes_max = 256 << 10;

}  // namespace

void Session::begin_grpc() {
  enter(Phase::grpc);
  grpc_ = std::make_unique<grpc::Channel>(
      grpc::Channel::Surroundings{.service = *port_->service,
                                  .caller = reader_.request().caller,
                                  .connection = connection(),
                                  .limits = server_->limits,
                                  .clock = server_->clock,
                                  .stats = server_->stats,
                                  .request_bytes = server_->request_bytes,
                                  .unsent = server_->unsent,
                                  .wake =
                                      [this] {
                                        if (!inside_handler_) read_input_later();
                                      },
                                  .report = [this](const std::string& sentence) { server_->report(sentence); }});
  if (lacks_tls()) grpc_->require_tls();
}

void Session::serve_grpc() {
  const SessionPtr self(this);
  if (is_abandoned()) return close();
  if (!grpc_) begin_grpc();
  server_->deadline_checks.at_next_tick(*this);
  if (server_->draining) grpc_->drain();
  const auto until = std::chrono::steady_clock::now() + grpc_turn;
  inside_handler_ = true;  // what the API sends meanwhile needs no further turn
  bool more = step_grpc();
  while (more && std::chrono::steady_clock::now() < until) more = step_grpc();
  inside_handler_ = false;
  if (!grpc_) return;
  if (more) read_input_later();
  if (connection().renews && !preferred_) prefer();
  const bool waited = grpc_->unsent_body() != nullptr;
  grpc_->keep_unsent();
  if (!waited) writing_since_ = server_->clock.now();
  if (server_->unsent.bytes() > server_->limits.unsent_bytes) server_->cut_slow_readers_later();
}

/// Writes once, or else reads once. So a client that does not read cannot make the output grow. Returns whether another
/// step is due.
bool Session::step_grpc() {
  if (std::exchange(connection().throttled, false) && !is_throttled()) server_->short_throttle->add(*this, 0);
  if (server_->draining || ended_) leave_throttle();
  if (is_throttled()) return false;
  const std::string_view output = grpc_->output();
  if (!output.empty()) {
    const iovec piece{const_cast<char*>(output.data()), output.size()};
    const std::optional<std::size_t> written = stream_->write({&piece, 1});
    ended_ |= !written;
    grpc_->sent(written.value_or(0));
    if (written == output.size()) return true;
    if (ended_ || grpc_->state() != grpc::Channel::State::open) finish_grpc();
    return false;
  }
  if (grpc_->state() == grpc::Channel::State::open) return readable_ && receive_grpc();
  finish_grpc();
  return false;
}

/// Returns false if the connection has ended.
bool Session::receive_grpc() {
  std::array<char, 16 << 10> room;
  const ByteStream::Input input = stream_->read(room);
  ended_ |= input.ended;
  if (input.ended) {
    close();
    return false;
  }
  readable_ = input.more || (ended_ && input.bytes > 0);
  if (input.bytes == 0) return true;
  last_active_ = server_->clock.now();
  const std::size_t memory = grpc_->buffer_bytes();
  const std::uint64_t requests = server_->stats.requests;
  const std::string_view bytes(room.data(), input.bytes);
  if (!look_for_pause(std::chrono::steady_clock::now())) {
    server_->precedence->behind() ? grpc_->receive_late(bytes) : grpc_->receive(bytes);
  } else {
    const std::string backlog = read_backlog(bytes);
    // A client of HTTP/2 that still waits keeps both directions open.
    if (std::exchange(delayed_, false) && (ended_ || has_left(stream_->descriptor()))) {
      ended_ = true;
      ++server_->stats.abandoned;
      close();
      return false;
    }
    grpc_->receive_late(backlog);
  }
  if (server_->tls && !connection().secure) server_->stats.plain_requests += server_->stats.requests - requests;
  if (grpc_->buffer_bytes() > memory && server_->request_bytes > server_->limits.request_bytes)
    server_->refuse_requests(*this);
  return true;
}

/// Returns `start` and all further input that has arrived. The frame that cancels a call may be far behind the call.
std::string Session::read_backlog(std::string_view start) {
  std::string out(start);
  std::array<char, 16 << 10> room;
  while (readable_ && out.size() < backlog_bytes_max) {
    const ByteStream::Input input = stream_->read(room);
    ended_ |= input.ended;
    readable_ = input.more || ended_;
    if (input.bytes == 0) break;
    out.append(room.data(), input.bytes);
  }
  return out;
}

/// Closes the connection when no more will be sent on it.
void Session::finish_grpc() {
  const grpc::Channel::State state = grpc_->state();
  if (state == grpc::Channel::State::open) return close();
  if (state != grpc::Channel::State::closing) ++server_->stats.malformed;
  if (state == grpc::Channel::State::failed)
    server_->report_grpc("closed the gRPC connection of " + caller().address + ": " + grpc_->failure());
  end_grpc();
  if (state == grpc::Channel::State::not_http2) {
    failed_ = true;
    return send(port_->refuse(400, "this port serves gRPC over HTTP/2; give clients the port for HTTP", "/"), false);
  }
  // Closing with unread input would reset the connection, and the client might not see the last frames.
  const bool open = discard();
  open && (readable_ || state == grpc::Channel::State::failed) ? linger() : close();
}

/// Frees the channel, and with it what the API keeps for the connection.
void Session::end_grpc() {
  const bool stopping = server_->draining || port_->closed;
  dismissed_ = stopping || !ended_ || grpc_->state() != grpc::Channel::State::open;
  leave_throttle();
  grpc_.reset();
}

void Session::check_grpc() {
  if (poller_ == server_->newcomer_poller.get() && server_->clock.now() - accepted_at_ > grpc_newcomer_time)
    move_to(*server_->poller);
  if (grpc_->reads_too_slowly()) return cut_as_too_slow();
  grpc_->check_deadlines();
}

void Session::check_grpc_access() {
  if (grpc_) lacks_tls() ? grpc_->require_tls() : grpc_->access_changed();
}

}  // namespace muster::net
