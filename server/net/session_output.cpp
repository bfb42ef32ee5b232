#include <algorithm>
#include <exception>
#include <utility>

#include <boost/asio/post.hpp>

#include "server/net/session.hpp"

// What a session sends: responses, streams, and the checks for clients that read slowly.
namespace muster::net {
namespace {

// If a response takes longer than the write time-out, the client must read at least this fast on average.
constexpr std::size_t read_pace_min = 64 * 1024;  // bytes a second

constexpr std::size_t short_body_bytes = 16 * 1024;
/// To write less costs the loop hardly more than to wake a worker.
constexpr std::size_t lent_bytes_min = std::size_t{64} << 10;

}  // namespace

/// Ends the handler's use of this session, and returns its reference.
SessionPtr Session::take_back() {
  if (!std::exchange(response_due_, false)) std::terminate();  // The handler has responded twice, which is a bug.
  long_request_ = nullptr;
  return SessionPtr(this, false);
}

void Session::respond(api::Response response) {
  respond(std::move(response), /*streamed=*/false);
}

void Session::respond(api::Response&& response, bool streamed) {
  const SessionPtr self = take_back();
  if (phase_ == Phase::closed) return;
  if (is_abandoned()) return close();
  start_response(std::move(response), reader_.keep_alive() && counted_, streamed);
  if (std::exchange(connection().throttled, false) && !server_->draining) {
    enter(Phase::throttled);
    keep_unsent();
    const std::size_t bytes = writer_.body() ? writer_.body_bytes() : 0;
    return (bytes <= short_body_bytes ? server_->short_throttle : server_->long_throttle)->add(*this, bytes);
  }
  if (writer_.body()) return write_and_go_on();
  // Handlers and the kernel's sending evict each other from the processor's caches, so each runs for many in a row.
  poller_->at_end_of_turn([self] {
    if (self->is_open()) self->write_and_go_on();
  });
}

void Session::write_and_go_on() {
  write_response();
  serve_next();
}

void Session::on_released() {
  const SessionPtr self(this);
  leave_throttle();
  if (grpc_) return serve_grpc();
  write_and_go_on();
}

/// If the handler has responded within handle(), process() continues with the next request. Otherwise the next turn of
/// the loop does: passing a request to the handler here would call it while it is calling respond().
void Session::serve_next() {
  if (inside_handler_ || phase_ != Phase::idle) return;
  if (reader_.started() || readable_) process_later();
}

bool Session::wait(api::LongRequest& request) {
  if (phase_ != Phase::closed && readable_) ended_ |= has_close_notify();  // it may have arrived with the request
  if (phase_ == Phase::closed || ended_) {
    const SessionPtr self = take_back();
    if (phase_ != Phase::closed) abandon();
    return false;
  }
  note_admitted();
  const bool waited = std::exchange(long_request_, &request) != nullptr;
  if (!server_->draining || waited) return true;
  boost::asio::post(server_->loop, [self = SessionPtr(this)] {
    if (self->long_request_) self->long_request_->on_drain();
  });
  return true;
}

api::ResponseStream* Session::open_stream(api::Response head, api::LongRequest& request) {
  if (reader_.request().method == api::Method::head) {
    respond(std::move(head), /*streamed=*/true);
    return nullptr;
  }
  if (!wait(request)) return nullptr;
  reader_.release_request();  // A stream may last for days.
  start_response(std::move(head), reader_.keep_alive(), /*streamed=*/true);
  enter(Phase::streaming);
  write_stream();
  return this;
}

bool Session::write(std::shared_ptr<const void> owner, std::span<const std::string_view> pieces) {
  // An empty chunk would end the response.
  if (std::all_of(pieces.begin(), pieces.end(), [](std::string_view piece) { return piece.empty(); })) return true;
  if (blocked_) {
    part_refused_ = true;
    return false;
  }
  writer_.start_part(std::move(owner), pieces);
  write_stream();
  return true;
}

void Session::finish() {
  const SessionPtr self = take_back();
  blocked_ = part_refused_ = false;
  writer_.end_stream();
  enter(Phase::handling);
  write_and_go_on();
}

/// Writes the unsent bytes of a stream.
void Session::write_stream() {
  const std::size_t before = writer_.written();
  const auto progress = writer_.write(*stream_);
  if (writer_.written() > before) {
    last_active_ = server_->clock.now();
    if (deadline_ == no_deadline) {
      acknowledged_ = before;
      server_->deadline_checks.at_next_tick(*this);
      deadline_ = server_->clock.deadline(server_->limits.stream_timeout);
    }
  }
  if (progress == ResponseWriter::Progress::done) {
    blocked_ = false;
    writer_.clear();
    return count_unsent(nullptr);
  }
  // Closing here would call the handler while it is calling write().
  if (progress == ResponseWriter::Progress::broken)
    boost::asio::post(server_->loop, [self = SessionPtr(this)] { self->close(); });
  if (!std::exchange(blocked_, true)) keep_unsent();
}

void Session::resume_stream() {
  if (!blocked_) return;
  write_stream();
  if (!blocked_ && std::exchange(part_refused_, false)) long_request_->on_writable();
}

/// A stream may be idle for as long as the handler likes. But if the client acknowledges nothing of what was sent, it
/// is gone.
void Session::check_stream() {
  if (stream_->unacknowledged() == 0) {
    deadline_ = no_deadline;
  } else if (acknowledged_more()) {
    acknowledged_ = acknowledged();
    deadline_ = server_->clock.deadline(server_->limits.stream_timeout);
  } else {
    cut_as_too_slow();
  }
}

void Session::send(api::Response response, bool keep_alive) {
  start_response(std::move(response), keep_alive, /*streamed=*/false);
  write_response();
}

void Session::start_response(api::Response&& response, bool keep_alive, bool streamed) {
  if (on_trial_ && response.status < 400) note_admitted();
  // The end of a stream in HTTP/1.0 is the end of the connection.
  closing_ = !keep_alive || response.close || server_->draining || (streamed && reader_.http_1_0());
  ResponseWriter::Form form;
  form.streamed = streamed;
  form.without_body = reader_.request().method == api::Method::head;
  form.keep_alive = !closing_;
  form.http_1_0 = reader_.http_1_0();
  if (!response.shared.empty() && !streamed && !connection().secure)
    writer_.use_file(server_->body_files.find(response, server_->limits.unsent_bytes / 4));
  writer_.start(std::move(response), form, server_->clock.date());
  writer_.skip(probe_.take_sent());
}

void Session::write_response() {
  const std::size_t before = writer_.written();
  const bool is_long = writer_.body() && writer_.body_bytes() >= before + lent_bytes_min;
  if (!is_long || !server_->workers.has_room()) return after_write(before, writer_.write(*stream_));
  if (phase_ != Phase::writing) {
    enter(Phase::writing);
    writing_since_ = server_->clock.now();
  }
  lend([this] { return writer_.write(*stream_); },
       [this, before](ResponseWriter::Progress progress) {
         after_write(before, progress);
         serve_next();
       });
}

void Session::after_write(std::size_t written_before, ResponseWriter::Progress progress) {
  const bool has_advanced = writer_.written() > written_before;
  if (has_advanced) last_active_ = server_->clock.now();
  switch (progress) {
    case ResponseWriter::Progress::done:
      return finish_response();
    case ResponseWriter::Progress::blocked:
      if (phase_ != Phase::writing) return write_later();
      if (!unsent_ && writer_.body()) keep_unsent();  // a worker has made the first attempt
      if (reads_too_slowly()) return cut_as_too_slow();
      if (has_advanced) enter(Phase::writing);
      return;
    case ResponseWriter::Progress::broken:
      ended_ = true;
      return close();
  }
}

void Session::write_later() {
  enter(Phase::writing);
  keep_unsent();
}

/// Call it when the client reads slowly. Counts the rest of the response, which waits in memory from now on.
void Session::keep_unsent() {
  writing_since_ = server_->clock.now();
  count_unsent(writer_.body());
  if (server_->unsent.bytes() > server_->limits.unsent_bytes) server_->cut_slow_readers_later();
}

void Session::count_unsent(const void* body) {
  if (unsent_) server_->unsent.remove(unsent_);
  unsent_ = body;
  if (unsent_) server_->unsent.add(unsent_, writer_.body_bytes());
}

/// A number that grows when the client acknowledges bytes. When more are written, it falls by what TLS adds to them. It
/// may overflow.
std::size_t Session::acknowledged() const {
  return writer_.written() - stream_->unacknowledged();
}

bool Session::acknowledged_more() const {
  return static_cast<std::ptrdiff_t>(acknowledged() - acknowledged_) > 0;
}

/// Checks the average speed. A client that reads a few bytes now and then could otherwise keep an old body in memory
/// for hours.
bool Session::reads_too_slowly() {
  const auto elapsed = server_->clock.now() - writing_since_;
  if (elapsed <= server_->limits.write_timeout) return false;
  const std::size_t read = writer_.written() - std::min(stream_->unacknowledged(), writer_.written());
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(elapsed).count();
  return read < read_pace_min * static_cast<std::size_t>(seconds);
}

void Session::cut_as_too_slow() {
  ++server_->stats.write_timeouts;
  cut();
}

void Session::cut() {
  if (!is_lent()) stream_->reset_on_close();
  close();
}

void Session::finish_response() {
  writer_.clear();
  count_unsent(nullptr);
  if (closing_ || server_->draining) {  // Draining may have begun after the headers were sent.
    // Closing with unread input would reset the connection, and the client might not see the response.
    return failed_ || readable_ || reader_.has_leftover() ? linger() : close();
  }
  reader_.next();
  enter(Phase::idle);
  if (poller_ == server_->newcomer_poller.get()) connection().renews ? prefer() : move_to(*server_->poller);
}

void Session::linger() {
  reader_.drop();
  stream_->shut_down();
  enter(Phase::lingering);
  if (readable_) read_input_later();
}

}  // namespace muster::net
