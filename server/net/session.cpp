#include "server/net/session.hpp"

#include <algorithm>
#include <exception>
#include <utility>

#include "server/api/common/client_kind.hpp"

namespace muster::net {
namespace {

// A connection that always has more input must not delay the others.
constexpr unsigned reads_per_turn = 16;
constexpr std::chrono::microseconds requests_turn{200};
// How long a connection stays open after its last response, so that a client that is still sending can read it.
constexpr std::chrono::milliseconds linger_time{2'000};
/// How long a full server waits for the request of a connection that it refuses.
constexpr std::chrono::milliseconds refused_request_time{500};
/// Even a connection without a deadline is checked this often, since a step of the clock can end its certificate.
constexpr std::chrono::seconds unchecked_max{10};

/// Whether a request is worth executing although its client has left: a cancel, or a heartbeat of any API. These change
/// what others see, and cost little.
bool outlives_its_client(const api::Request& request) {
  return request.method == api::Method::delete_ || (request.method == api::Method::put && request.body.empty());
}

}  // namespace

Session::Session(ServerContext& server, const Port& port, std::unique_ptr<ByteStream> stream, core::CallerPtr caller,
                 std::uint64_t network, bool counted)
    : server_(&server),
      stream_(std::move(stream)),
      port_(&port),
      poller_((server.precedence->behind() ? server.newcomer_poller : server.poller).get()),
      reader_(server.limits, std::move(caller), server.request_bytes),
      network_(network),
      last_active_(server.clock.now()),
      accepted_at_(last_active_),
      counted_(counted) {}

bool Session::start_polling() {
  return poller_->add(stream_->descriptor(), *this);
}

void Session::serve(bool reserved) {
  reserved_ = reserved;
  enter(server_->tls ? Phase::handshake : Phase::idle);
}

void Session::refuse() {
  if (port_->service) return close();  // clients of gRPC would not understand the response
  if (server_->tls) return close();    // a handshake would cost too much now
  enter(Phase::idle);
}

void Session::refuse_as_full() {
  failed_ = true;
  send(port_->refuse(503, {}, {}), false);
}

Share Session::share(std::size_t size) const {
  return {.session = const_cast<Session*>(this),
          .network = network_,
          .size = size,
          .last_active = last_active_,
          .busy = (phase_ == Phase::handling && !long_request_) || phase_ == Phase::yielding ||
                  phase_ == Phase::probing || (grpc_ && grpc_->is_handling())};
}

void Session::enter(Phase phase) {
  phase_ = phase;
  server_->deadline_checks.at_next_tick(*this);
  const Limits& limits = server_->limits;
  const CoarseClock& clock = server_->clock;
  switch (phase) {
    case Phase::idle:
      deadline_ = clock.deadline(limits.idle_timeout);
      break;
    case Phase::handshake:
    case Phase::header:
      deadline_ = clock.deadline(limits.header_timeout);
      break;
    case Phase::body:
      deadline_ = clock.deadline(limits.body_timeout);
      break;
    case Phase::writing:
      deadline_ = clock.deadline(limits.write_timeout);
      acknowledged_ = acknowledged();
      break;
    case Phase::lingering:
      deadline_ = clock.deadline(linger_time);
      break;
    case Phase::throttled:
    case Phase::probing:
    case Phase::handling:
    case Phase::streaming:
    case Phase::yielding:
    case Phase::grpc:
    case Phase::closed:
      deadline_ = no_deadline;
      break;
  }
}

void Session::on_ready(Poller::Ready ready) {
  const SessionPtr self(this);
  if (delayed_ && phase_ == Phase::idle && !readable_ && !reader_.started()) delayed_ = false;
  readable_ |= ready.input;
  if (ready.ended) note_end();
  if (is_lent()) {
    loan_ = Loan::missed_event;
    return;
  }
  if (!preferred_ && wants_input()) look_for_end();
  if (phase_ == Phase::handshake) shake_hands();
  if (phase_ == Phase::probing && ready.broken) return probe_sender();
  if (phase_ == Phase::throttled && ended_) return close();
  const bool with_handler = phase_ == Phase::handling || phase_ == Phase::streaming;
  if (with_handler && ready.broken) return close();
  if (long_request_ && ready.input) ended_ |= has_close_notify();
  if (long_request_ && ended_) return abandon();
  if (phase_ == Phase::streaming) return resume_stream();
  if (phase_ == Phase::writing) {
    write_response();
    if (phase_ == Phase::idle) process();
  }
  read_input();
}

void Session::note_end() {
  if (!std::exchange(ended_, true) && (wants_input() || phase_ == Phase::handshake))
    server_->departures.note(stream_->descriptor());
}

/// At a server that is behind, an event may be a second old when its work begins.
void Session::look_for_end() {
  if (!ended_ && server_->precedence->behind() && has_left(stream_->descriptor())) note_end();
}

/// Reads the available input, if the phase allows it.
void Session::read_input() {
  if (speaks_grpc()) return serve_grpc();
  for (unsigned reads = 0; readable_ && (wants_input() || phase_ == Phase::lingering); ++reads) {
    if (reads == reads_per_turn) return read_input_later();
    if (!(wants_input() ? receive() : discard())) return close();
  }
}

void Session::read_input_later() {
  if (!std::exchange(resume_due_, true)) server_->resume_later(*this);
}

void Session::resume() {
  resume_due_ = false;
  if (phase_ == Phase::yielding) {
    enter(Phase::idle);
    process();
  }
  read_input();
}

/// Returns false if the connection has ended.
bool Session::receive() {
  const std::size_t memory = reader_.buffer_bytes();
  const std::span<char> room = reader_.room();
  server_->deadline_checks.at_next_tick(*this);  // which frees the buffer again
  if (reader_.buffer_bytes() > memory && server_->request_bytes > server_->limits.request_bytes)
    server_->refuse_requests(*this);
  const ByteStream::Input input = stream_->read(room);
  ended_ |= input.ended;
  if (input.ended) return false;
  readable_ = input.more || (ended_ && input.bytes > 0);
  if (input.bytes == 0) return true;
  last_active_ = server_->clock.now();
  reader_.received(input.bytes);
  process();
  return true;
}

bool Session::discard() {
  char scratch[16 * 1024];
  const ByteStream::Input input = stream_->read(scratch);
  readable_ = input.more || (ended_ && input.bytes > 0);
  return !input.ended;
}

void Session::process() {
  const auto now = std::chrono::steady_clock::now(), until = now + requests_turn;
  look_for_pause(now);
  do {
    switch (reader_.advance()) {
      case RequestReader::Progress::need_more:
        return expect_more();
      case RequestReader::Progress::failed:
        ++server_->stats.malformed;
        return fail(reader_.refusal().status, reader_.refusal().detail);
      case RequestReader::Progress::complete:
        break;
    }
    // A refusal could hang py-eureka-client: see api/eureka/python_refusals.hpp.
    if (!counted_ && !api::client_kind(reader_.request()).py_eureka_client) return refuse_as_full();
    if (server_->tls && !connection().secure) ++server_->stats.plain_requests;
    if (lacks_tls()) return refuse_plain();
    if (reader_.request().target == server_->upgrade_path && port_->for_peers) return upgrade();
    if (delayed_ && needs_probe()) return probe_sender();
    if (is_abandoned() && !outlives_its_client(reader_.request())) return close();
    if (!preferred_ && port_->for_peers && std::ranges::count(server_->health_paths, reader_.request().target) > 0)
      note_reserved_caller();
    call_handler();
    if (connection().renews && !preferred_ && is_open()) prefer();
    if (phase_ != Phase::idle) return;  // The response is not complete yet, or was the last one.
  } while (!(reader_.started() || readable_) || std::chrono::steady_clock::now() < until);
  process_later();
}

/// Whether the request is a write whose sender may have given up. It may have been repeated at another node, and would
/// now undo what was written since.
bool Session::needs_probe() const {
  const api::Request& request = reader_.request();
  if (request.method == api::Method::get || request.method == api::Method::head) return false;
  return !probe_.has_found_sender() && has_left(stream_->descriptor());
}

void Session::probe_sender() {
  ended_ = true;
  switch (probe_.step(*stream_)) {
    case SenderProbe::Verdict::pending:
      return enter(Phase::probing);
    case SenderProbe::Verdict::waits:
      call_handler();
      return serve_next();
    case SenderProbe::Verdict::gone:
      ++server_->stats.abandoned;
      server_->report("a write from " + caller().address +
                      " was dropped, because its sender gave up while this node was paused");
      return close();
    case SenderProbe::Verdict::silent:
      ++server_->stats.abandoned;
      return fail(503, "this server was paused, and has not executed the request; send it again");
  }
}

void Session::process_later() {
  enter(Phase::yielding);
  read_input_later();
}

void Session::call_handler() {
  enter(Phase::handling);
  response_due_ = true;
  intrusive_ptr_add_ref(this);  // The handler's reference: see take_back().
  ServerContext& server = *server_;
  ++server.stats.requests;
  inside_handler_ = true;
  try {
    port_->handler->handle(reader_.request(), *this);
    inside_handler_ = false;
    return;
  } catch (const std::exception& error) {
    server.report(std::string("a request handler failed, its client got a 500: ") + error.what());
  } catch (...) {
    server.report("a request handler failed, its client got a 500");
  }
  inside_handler_ = false;
  ++server.stats.handler_exceptions;
  if (!response_due_) return;
  const SessionPtr self = take_back();
  if (phase_ == Phase::streaming) return close();
  if (phase_ != Phase::closed) fail(500, "the server failed to handle this request; see its log");
}

std::chrono::milliseconds Session::request_age() const {
  return is_open() ? age_of_input(stream_->descriptor()) : std::chrono::milliseconds{0};
}

void Session::prefer() {
  note_admitted();
  move_to(*server_->heartbeat_poller);
  preferred_ = poller_ == server_->heartbeat_poller.get();
}

void Session::move_to(Poller& poller) {
  if (poller.add(stream_->descriptor(), *this)) std::exchange(poller_, &poller)->remove(stream_->descriptor(), *this);
}

void Session::note_reserved_caller() {
  boost::system::error_code error;
  const auto address = boost::asio::ip::make_address(caller().address, error);
  if (!error) server_->reserved.note(ReservedCallers::key_of(address), std::chrono::steady_clock::now());
}

/// Transfers the connection to the Upgrades, or refuses and closes it.
void Session::upgrade() {
  const api::Request& request = reader_.request();
  UpgradeRefusal refused = check_upgrade(request, reader_.http_1_0(), reader_.leftover().size());
  if (refused.status == 0 && !server_->upgrades) refused = {400, "this server accepts no links of other nodes"};
  if (refused.status == 0 && (server_->draining || !server_->upgrades->has_room()))
    refused = {503, "this node accepts no further links at present; try again later"};
  if (refused.status != 0) {
    api::Response response = port_->refuse(refused.status, refused.detail, request.target);
    if (refused.status == 426) response.add_header("Upgrade", "websocket").add_header("Connection", "Upgrade");
    if (refused.status == 426) response.add_header("Sec-WebSocket-Version", "13");
    failed_ = true;
    return send(std::move(response), false);
  }
  const SessionPtr self(this);
  UpgradedConnection connection;
  connection.key = request.header("Sec-WebSocket-Key");
  connection.early = reader_.leftover();
  connection.caller = request.caller->address;
  connection.certificate_expiry = certificate_expiry_;
  if (server_->limits.client_of) connection.client = server_->limits.client_of(request);
  Upgrades& upgrades = *server_->upgrades;
  ++server_->stats.upgraded;
  note_reserved_caller();
  note_admitted();
  connection.stream = leave();
  upgrades.accept(std::move(connection));
}

void Session::expect_more() {
  if (reader_.in_body()) {
    if (phase_ != Phase::body) enter(Phase::body);
    if (reader_.take_continue_wanted()) send_continue();
  } else if (reader_.started() && phase_ != Phase::header) {
    enter(Phase::header);
  }
}

void Session::send_continue() {
  static char line[] = "HTTP/1.1 100 Continue\r\n\r\n";
  const iovec piece{line, sizeof line - 1};
  // All earlier responses are written, so the socket has room for this line, unless the client reads none of them.
  if (stream_->write({&piece, 1}) != piece.iov_len) close();
}

void Session::fail(unsigned status, std::string_view detail) {
  fail(port_->refuse(status, detail, reader_.target_so_far()));
}

void Session::fail(api::Response refusal) {
  failed_ = true;
  if (const api::Request* request = reader_.request_so_far(); request && server_->limits.adapt_refusal)
    server_->limits.adapt_refusal(*request, refusal);
  send(std::move(refusal), false);
}

void Session::give_up_place() {
  ++server_->stats.replaced;
  phase_ == Phase::idle ? close() : cut();
}

void Session::give_up_request() {
  if (grpc_) return grpc_->give_up_messages();
  if (phase_ == Phase::idle) return reader_.release_buffer();
  ++server_->stats.refused_for_space;
  if (!wants_input()) return cut();  // the request waits, or a slow client is still reading the response
  fail(503, "other requests use all memory of this server; send this one again");
}

void Session::check_deadline() {
  if (server_->clock.wall_time() >= certificate_expiry_) return close();
  if (is_lent()) return;
  if (grpc_) return check_grpc();
  if (phase_ == Phase::probing) return probe_sender();
  const bool was_just_used = server_->clock.now() - last_active_ < 2 * server_->clock.period();
  if (phase_ == Phase::idle && !was_just_used) reader_.release_buffer();  // Idle connections need no buffers.
  if (!counted_ && wants_input() && server_->clock.now() - accepted_at_ > refused_request_time) return refuse_as_full();
  if (deadline_ >= server_->clock.now()) return;
  switch (phase_) {
    case Phase::header:
      ++server_->stats.header_timeouts;
      return fail(408, "the headers took too long to arrive");
    case Phase::body:
      ++server_->stats.body_timeouts;
      return fail(408, "the body took too long to arrive");
    case Phase::writing:
      // The kernel reports the socket as writable only when a good part of its buffer is free. On a slow line this may
      // take longer than the time-out. So acknowledged bytes count as progress too.
      if (acknowledged_more() && !reads_too_slowly()) return enter(Phase::writing);
      return cut_as_too_slow();
    case Phase::streaming:
      return check_stream();
    case Phase::handshake:
    case Phase::idle:
    case Phase::lingering:
      return close();
    case Phase::throttled:
    case Phase::probing:
    case Phase::handling:
    case Phase::yielding:
    case Phase::grpc:
    case Phase::closed:
      return;
  }
}

CoarseClock::Duration Session::next_check() const {
  const CoarseClock::Duration now = server_->clock.now();
  const bool certificate_ends_soon = server_->clock.wall_time() + 2 * unchecked_max >= certificate_expiry_;
  const bool is_grpc_newcomer = grpc_ && poller_ == server_->newcomer_poller.get();
  if (phase_ == Phase::handshake || phase_ == Phase::probing || !counted_ || certificate_ends_soon || is_grpc_newcomer)
    return now;
  if (phase_ == Phase::idle && reader_.buffer_bytes() > 0) return now;
  return std::min(grpc_ ? grpc_->next_deadline() : deadline_, now + unchecked_max);
}

void Session::drain() {
  if (speaks_grpc()) return serve_grpc();
  if (long_request_) return long_request_->on_drain();
  if (phase_ == Phase::handshake) return close();
  if (phase_ == Phase::throttled) return on_released();
  if (phase_ != Phase::idle) return;
  // A request that has arrived but was not read yet still gets its response.
  readable_ = true;
  read_input();
  if (phase_ == Phase::idle) close();
}

/// Closes the connection of a waiting request or a stream whose client has closed its side.
void Session::abandon() {
  // Closing with unread input would reset the connection, and the client might not see earlier responses.
  while (readable_ && discard()) {
  }
  close();
}

void Session::close() {
  if (phase_ == Phase::closed) return;
  leave();
}

/// Closes the session, but returns its connection. May destroy this object.
std::unique_ptr<ByteStream> Session::leave() {
  const SessionPtr self(this);
  enter(Phase::closed);
  if (grpc_) end_grpc();
  leave_throttle();
  count_unsent(nullptr);
  poller_->remove(stream_->descriptor(), *this);
  std::unique_ptr<ByteStream> stream;
  if (!is_lent()) {
    writer_.clear();
    stream = std::move(stream_);
  }
  if (!response_due_) reader_.drop();
  reader_.stop_counting();  // the session may outlive the server if the handler has yet to respond
  std::exchange(server_, nullptr)->session_closed(*this);
  if (api::LongRequest* const request = long_request_) {
    const SessionPtr handlers = take_back();
    request->on_client_gone();
  }
  return stream;
}

/// Resets a connection that was closed during the loan, since its handshake or response is probably incomplete.
Session::Loan Session::end_loan() {
  if (!is_open()) {
    std::exchange(stream_, nullptr)->reset_on_close();
    writer_.clear();
  }
  return std::exchange(loan_, Loan::none);
}

}  // namespace muster::net
