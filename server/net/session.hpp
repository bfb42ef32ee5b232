#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/intrusive/list.hpp>
#include <boost/smart_ptr/intrusive_ptr.hpp>
#include <boost/smart_ptr/intrusive_ref_counter.hpp>

#include "server/api/http/http.hpp"
#include "server/net/grpc/channel.hpp"
#include "server/net/http/request_reader.hpp"
#include "server/net/http/response_writer.hpp"
#include "server/net/io/byte_stream.hpp"
#include "server/net/io/coarse_clock.hpp"
#include "server/net/io/deadline_checks.hpp"
#include "server/net/io/limits.hpp"
#include "server/net/io/poller.hpp"
#include "server/net/io/upgrade.hpp"
#include "server/net/io/workers.hpp"
#include "server/net/overload/departures.hpp"
#include "server/net/overload/fair_share.hpp"
#include "server/net/overload/handshake_turns.hpp"
#include "server/net/overload/reserved_callers.hpp"
#include "server/net/overload/throttle.hpp"
#include "server/net/overload/unsent_bodies.hpp"
#include "server/net/pauses/pauses.hpp"
#include "server/net/pauses/sender_probe.hpp"
#include "server/net/tls/tls_context.hpp"
#include "server/net/tls/tls_stream.hpp"

namespace muster::net {

class Session;
using SessionPtr = boost::intrusive_ptr<Session>;

/// What the sessions of one listening port share. The server closes them before it destroys this.
struct Port {
  api::Handler* handler = nullptr;        ///< null on a port for gRPC
  api::grpc::Service* service = nullptr;  ///< null on a port for HTTP
  api::Refuse refuse = nullptr;
  bool for_peers = false;  ///< other nodes may request links here
  bool closed = false;
};

/// What the sessions of one server share. The server implements it, and closes all sessions before it is destroyed.
struct ServerContext {
  ServerContext(boost::asio::io_context& io, Limits initial)
      : loop(io),
        limits(initial),
        poller(std::make_shared<Poller>(io, precedence, Work::requests)),
        heartbeat_poller(std::make_shared<Poller>(io, precedence, Work::heartbeats)),
        newcomer_poller(std::make_shared<Poller>(io, precedence, Work::first_requests)),
        short_throttle(std::make_shared<Throttle>(io)),
        long_throttle(std::make_shared<Throttle>(io)) {}
  virtual ~ServerContext() = default;
  ServerContext(const ServerContext&) = delete;
  ServerContext& operator=(const ServerContext&) = delete;

  boost::asio::io_context& loop;
  Limits limits;
  std::shared_ptr<Precedence> precedence = std::make_shared<Precedence>();
  std::shared_ptr<Poller> poller;
  /// For connections with heartbeats. The pollers take turns, so a heartbeat does not wait for thousands of other
  /// sockets.
  std::shared_ptr<Poller> heartbeat_poller;
  /// See Work::first_requests. Without it, clients that have a connection could keep all others from ever being served.
  std::shared_ptr<Poller> newcomer_poller;
  /// Two queues, so that short responses do not wait behind long ones.
  std::shared_ptr<Throttle> short_throttle, long_throttle;
  std::shared_ptr<HandshakeTurns> handshakes = std::make_shared<HandshakeTurns>(loop, precedence);
  Workers workers{loop};
  TlsContextPtr tls;  ///< for new connections; null without TLS
  Stats stats;
  UnsentBodies unsent;
  BodyFiles body_files;
  std::size_t request_bytes = 0;  ///< memory of all requests in progress
  CoarseClock clock;
  DeadlineChecks deadline_checks;
  bool draining = false;
  Upgrades* upgrades = nullptr;   ///< accepts the links of other nodes; may be null
  std::string_view upgrade_path;  ///< where other nodes request links; empty before `upgrades` is first set
  std::vector<std::string> health_paths;
  ReservedCallers reserved;
  Departures departures;
  Pauses pauses;

  /// Removes the session from the server's list, which may destroy it.
  virtual void session_closed(Session& session) = 0;
  /// Called when unsent responses exceed Limits::unsent_bytes. Disconnects slow clients, but later, from the loop.
  virtual void cut_slow_readers_later() = 0;
  /// Called when the requests exceed Limits::request_bytes because the one of `growing` has grown. Refuses requests of
  /// other sessions.
  virtual void refuse_requests(const Session& growing) = 0;
  /// Calls Session::resume() in a later turn of the loop.
  virtual void resume_later(Session& session) = 0;
  /// Like report(), but less often, since any stranger can cause it.
  virtual void report_tls(const std::string& sentence) = 0;
  /// Like report_tls(), with a rate of its own, so that neither hides the other.
  virtual void report_grpc(const std::string& sentence) = 0;
  virtual void report(const std::string& sentence) = 0;
};

/// One connection. Serves one request at a time, in order; on a port for gRPC, a grpc::Channel serves its calls.
///
/// References are counted. The server's list has one while the connection is open. A handler has one until it responds,
/// or until it is told that the client has gone. So if the connection breaks while a handler has the request, the
/// session lives until the handler responds, and drops the response. A worker has one while it takes a step: see
/// lend().
class Session final : public api::Responder,
                      public api::ResponseStream,
                      public Poller::Watched,
                      public DeadlineChecks::Checked,
                      public Throttle::Waiting,
                      public HandshakeTurns::Waiting,
                      public boost::intrusive_ref_counter<Session, boost::thread_unsafe_counter>,
                      public boost::intrusive::list_base_hook<> {
 public:
  /// `network` is a result of network_of(). `counted` is false for refused connections, which Stats::open does not
  /// include.
  Session(ServerContext& server, const Port& port, std::unique_ptr<ByteStream> stream, core::CallerPtr caller,
          std::uint64_t network, bool counted);

  /// Call it first. Returns false with errno set if the kernel refuses.
  bool start_polling();
  /// `reserved` is the result of ReservedCallers::admit().
  void serve(bool reserved);
  /// Responds 503 and closes. Only py-eureka-client gets its one request served, since a 503 can hang it for good.
  void refuse();

  // api::Responder
  void respond(api::Response response) override;
  std::chrono::milliseconds request_age() const override;
  bool wait(api::LongRequest& request) override;
  api::ResponseStream* open_stream(api::Response head, api::LongRequest& request) override;

  // api::ResponseStream
  bool write(std::shared_ptr<const void> owner, std::span<const std::string_view> pieces) override;
  void finish() override;

  void on_ready(Poller::Ready ready) override;
  void on_released() override;
  void on_turn() override;
  /// Continues with the input that was left at the end of a turn.
  void resume();

  /// If the deadline has passed, closes the connection; an incomplete request gets a 408 before.
  void check_deadline();
  bool handshake_waits_too_long() const;
  /// When check_deadline() and handshake_waits_too_long() are due again. The session must be open.
  CoarseClock::Duration next_check() const;
  bool is_open() const { return phase_ != Phase::closed; }
  /// Whether it has a stream, or a request that waits for an event.
  bool is_watching() const { return long_request_ != nullptr; }
  /// Whether it uses plain HTTP although the server requires TLS.
  bool lacks_tls() const { return server_->tls && !connection().secure && !server_->limits.plain_beside_tls; }
  /// Whether the client has closed its side, and was not sent away.
  bool client_closed() const { return ended_ && !dismissed_; }
  /// Call it when the credentials or the rules of access have changed.
  void check_grpc_access();
  /// Closes the connection at once if no request has begun, otherwise after the response to the current request.
  void drain();
  /// Closes at once. Does nothing on a closed session.
  void close();

  /// Resets the connection: unsent bytes are dropped.
  void cut();
  /// Closes the connection to make room for another one.
  void give_up_place();
  /// Frees the memory of the current request. An incomplete request gets a 503.
  void give_up_request();

  /// What this session uses of Limits::connections, and of Limits::request_bytes.
  Share place() const { return share(1); }
  Share request_memory() const { return share(grpc_ ? grpc_->buffer_bytes() : reader_.buffer_bytes()); }

  api::Connection& connection() const { return *reader_.request().connection; }
  const Port& port() const { return *port_; }
  bool counted() const { return counted_; }
  const core::Caller& caller() const { return *reader_.request().caller; }
  /// Returns an id of the body that the client has yet to read: see ResponseWriter::body(). Returns null if there is
  /// none.
  const void* unsent_body() const { return grpc_ ? grpc_->unsent_body() : unsent_; }
  CoarseClock::Duration writing_since() const { return writing_since_; }

 private:
  enum class Phase : std::uint8_t {
    handshake,  ///< until TLS is established, or the client turns out to use none
    idle,       ///< between requests
    header,     ///< from the first byte of a request
    body,
    probing,    ///< a write waits for the verdict of the SenderProbe
    handling,   ///< until the handler responds, or the end of that turn of the poller
    streaming,  ///< until the handler has finished the stream
    throttled,  ///< the response waits in a Throttle
    writing,    ///< until the kernel has accepted the whole response
    yielding,   ///< buffered requests wait for the next turn of the loop
    lingering,  ///< the last response is sent; input is discarded, so that the client can still read the response
    grpc,       ///< the channel has the state and the deadlines
    closed,
  };

  enum class Loan : std::uint8_t {
    none,
    running,
    missed_event,  ///< it runs, and the poller has reported the socket, maybe after the worker had looked
  };

  static constexpr CoarseClock::Duration no_deadline = CoarseClock::Duration::max();

  Share share(std::size_t size) const;
  void enter(Phase phase);
  bool wants_input() const { return phase_ == Phase::idle || phase_ == Phase::header || phase_ == Phase::body; }
  bool wants_tls();
  void shake_hands();
  void after_handshake_step(const TlsStream::Step& step);
  void refuse_plain();
  bool has_close_notify();
  void read_input();
  void read_input_later();
  bool receive();
  bool discard();
  void process();
  void process_later();
  void call_handler();
  void note_admitted();
  void prefer();
  void move_to(Poller& poller);
  void note_reserved_caller();
  /// Whether the client has left a server that is behind. Others also respond to one that has only stopped sending.
  bool is_abandoned() const { return ended_ && server_->precedence->behind() && !probe_.has_found_sender(); }
  /// Call it with new input. Returns whether that is the first since a pause of the server.
  bool look_for_pause(Pauses::Time now) {
    server_->pauses.note_running(now);
    if (pauses_seen_ == server_->pauses.count()) return false;
    pauses_seen_ = server_->pauses.count();
    delayed_ |= server_->pauses.has_delayed(stream_->descriptor());
    return true;
  }
  bool needs_probe() const;
  void probe_sender();
  void note_end();
  void look_for_end();
  void upgrade();
  void expect_more();
  void send_continue();
  void fail(unsigned status, std::string_view detail);
  void fail(api::Response refusal);
  SessionPtr take_back();
  void respond(api::Response&& response, bool streamed);
  void serve_next();
  void write_stream();
  void resume_stream();
  void check_stream();
  void refuse_as_full();
  void send(api::Response response, bool keep_alive);
  void start_response(api::Response&& response, bool keep_alive, bool streamed);
  void write_and_go_on();
  void write_response();
  void after_write(std::size_t written_before, ResponseWriter::Progress progress);
  void write_later();
  void keep_unsent();
  std::size_t acknowledged() const;
  bool acknowledged_more() const;
  bool reads_too_slowly();
  void cut_as_too_slow();
  void count_unsent(const void* body);
  void finish_response();
  void linger();
  void abandon();
  std::unique_ptr<ByteStream> leave();

  /// Lends `stream_` and `writer_` to a worker, which calls `step`. Then the loop calls `then` with the result, unless
  /// the session was closed meanwhile. Until then, the loop may use only the stream's descriptor. `then` must leave
  /// requests to the poller, since continuations take no turns.
  template <typename Step, typename Then>
  void lend(Step step, Then then) {
    loan_ = Loan::running;
    server_->workers.run([self = SessionPtr(this), step, then]() mutable -> Workers::Continuation {
      return [self = std::move(self), result = step(), then] {  // only the loop may count references
        const Loan loan = self->end_loan();
        if (self->is_open()) then(result);
        if (loan == Loan::missed_event && self->is_open()) self->ask_for_event();
      };
    });
  }
  void ask_for_event() { poller_->report_again(stream_->descriptor(), *this); }
  Loan end_loan();
  bool is_lent() const { return loan_ != Loan::none; }

  bool speaks_grpc() const { return phase_ == Phase::grpc || (phase_ == Phase::idle && port_->service); }
  bool is_throttled() const { return Throttle::Hook::is_linked(); }
  void begin_grpc();
  void serve_grpc();
  bool step_grpc();
  bool receive_grpc();
  std::string read_backlog(std::string_view start);
  void finish_grpc();
  void end_grpc();
  void check_grpc();

  ServerContext* server_;               ///< null once closed
  std::unique_ptr<ByteStream> stream_;  ///< null once closed, and no longer lent
  const Port* port_;                    ///< invalid once closed
  Poller* poller_;                      ///< the one that has the socket; invalid once closed
  RequestReader reader_;
  ResponseWriter writer_;
  std::unique_ptr<grpc::Channel> grpc_;  ///< only in Phase::grpc
  const std::uint64_t network_;
  std::uint64_t handshake_network_ = 0;   ///< a result of HandshakeTurns::network_key()
  CoarseClock::Duration last_active_{0};  ///< when the client last sent or read something
  const CoarseClock::Duration accepted_at_;
  CoarseClock::Duration deadline_{0};
  CertificateTime certificate_expiry_ = CertificateTime::max();  ///< of the client; the connection ends then
  std::size_t acknowledged_ = 0;  ///< the result of acknowledged() when the write deadline was set
  CoarseClock::Duration writing_since_{0};
  const void* unsent_ = nullptr;
  api::LongRequest* long_request_ = nullptr;  ///< the handler's object, while a request waits or a stream is open
  std::uint32_t pauses_seen_ = 0;
  SenderProbe probe_;
  Phase phase_ = Phase::idle;
  Loan loan_ = Loan::none;  ///< only in the phases handshake, writing and closed
  const bool counted_;
  bool on_trial_ = false;      ///< the handshake is done, and no request was admitted yet
  bool preferred_ = false;     ///< the socket is in the poller for heartbeats
  bool reserved_ = false;      ///< its handshake does not wait for turns
  bool readable_ = false;      ///< there may be unread input
  bool ended_ = false;         ///< the client has closed its side: reading on will find the end
  bool delayed_ = false;       ///< the input has waited through a pause of the server
  bool response_due_ = false;  ///< the handler has yet to respond, or to finish the stream
  bool resume_due_ = false;
  bool inside_handler_ = false;
  bool blocked_ = false;       ///< the stream has a part that the client has yet to read
  bool part_refused_ = false;  ///< the handler waits for on_writable()
  bool closing_ = false;       ///< close after the current response
  bool dismissed_ = false;     ///< the server has ended the gRPC connection, not the client
  bool failed_ = false;        ///< the session refused the request, and may not know where the next one begins
};

}  // namespace muster::net
