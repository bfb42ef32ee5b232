#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/api/http/grpc.hpp"
#include "server/net/grpc/call.hpp"
#include "server/net/io/coarse_clock.hpp"
#include "server/net/io/limits.hpp"
#include "server/net/overload/unsent_bodies.hpp"

struct nghttp2_session;

namespace muster::net::grpc {

/// How many calls a connection may have at once. Clients let further ones wait.
inline constexpr std::uint32_t calls_max = 100;
/// All incomplete messages of a connection may use this many times Limits::body_bytes.
inline constexpr std::size_t buffered_messages_max = 4;
/// A stream refuses messages while this much waits. It is also how much is put into frames at a time.
inline constexpr std::size_t batch_bytes = 64 << 10;
/// How many frames without content a client may send in a row, such as pings. See Channel::spend_frame().
inline constexpr std::int64_t empty_frames_max = 10'000;

/// The server's side of one gRPC connection. Turns received bytes into calls of the API, and its messages into bytes to
/// send. Uses no socket.
class Channel final : public api::grpc::Channel {
 public:
  /// All of it must outlive the channel.
  struct Surroundings {
    api::grpc::Service& service;
    const core::CallerPtr& caller;
    api::Connection& connection;
    const Limits& limits;
    const CoarseClock& clock;
    Stats& stats;
    std::size_t& request_bytes;  ///< the channel adds its incomplete messages
    UnsentBodies& unsent;
    std::function<void()> wake;  ///< asks for a look at output() and state(), but not from this function
    std::function<void(const std::string&)> report;
  };
  enum class State : std::uint8_t {
    open,
    closing,    ///< send the output that the socket takes, and close
    failed,     ///< the same, but the client has broken a rule: see failure()
    not_http2,  ///< the first bytes are of another protocol; there is no output
  };

  explicit Channel(Surroundings surroundings);
  ~Channel();
  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;

  void receive(std::string_view bytes);
  /// For a server that is behind: executes unary calls only after all of `bytes`, and so skips those that they cancel.
  void receive_late(std::string_view bytes);
  /// The next bytes to send. They stay the same until sent() has confirmed them.
  std::string_view output();
  void sent(std::size_t bytes);
  /// Call it when no more can be sent for now. Counts what waits, and starts its time-out.
  void keep_unsent();
  State state() const { return state_; }
  const std::string& failure() const { return failure_; }

  /// Call it when next_deadline() has passed. Ends calls whose input is late, and the connection if it is idle.
  void check_deadlines();
  /// The earliest time after which check_deadlines() or reads_too_slowly() may find something.
  CoarseClock::Duration next_deadline() const;
  bool reads_too_slowly() const;
  /// Accepts no more calls, and closes when the unary ones have their responses.
  void drain();
  /// Ends the connection, and tells the client that it needs TLS, once it has sent its preface.
  void require_tls();
  void access_changed();
  /// Ends the calls that have an incomplete message, to free memory.
  void give_up_messages();

  std::size_t buffer_bytes() const { return buffer_bytes_; }
  bool is_handling() const;
  /// One of its ids in UnsentBodies, or null if it has none.
  const void* unsent_body() const;

  // api::grpc::Channel
  const core::CallerPtr& caller() const override { return around_.caller; }
  api::Connection& connection() override { return around_.connection; }
  void respond(api::grpc::CallId id, api::grpc::Message message) override;
  bool send(api::grpc::CallId id, api::grpc::Message message) override;
  void finish(api::grpc::CallId id, api::grpc::Status status, std::string_view detail) override;
  void close() override;

 private:
  struct Callbacks;
  struct Framer;
  using Status = api::grpc::Status;

  void start();
  Call* find(api::grpc::CallId id);
  bool has_preface() const;
  void spend_frame();
  void earn_frames(std::int64_t frames);
  void greeted();
  void say_goodbye(std::uint32_t code, std::string_view reason);
  void fail(std::string_view reason);
  void check(int result);
  void tell(api::grpc::CallId id, const std::function<void()>& action);

  void begin_call(api::grpc::CallId id);
  void read_header(Call& call, std::string_view name, std::string_view value);
  void accept_call(Call& call);
  void read_data(Call& call, std::string_view bytes);
  void deliver(Call& call);
  void end_input(Call& call);
  void refuse(Call& call, Status status, std::string_view detail, std::string_view http_status = "200");
  void abort(Call& call, Status status, std::string_view detail, std::string_view http_status = "200");
  void drop_input(Call& call);
  void count_buffer(std::size_t before, std::size_t after);
  void remove_call(api::grpc::CallId id);

  void begin_response(Call& call);
  void enqueue(Call& call, api::grpc::Message message);
  void conclude(Call& call, Status status, std::string_view detail, std::string_view http_status = "200");
  void fill_output();
  void offer_room();
  void frame(Call& call, std::size_t bytes);
  void drop_first_message(Call& call);
  void release_output();

  const Surroundings around_;
  std::unique_ptr<nghttp2_session, void (*)(nghttp2_session*)> http2_;  ///< null before the first byte
  std::unique_ptr<api::grpc::Client> client_;                           ///< null before the first call
  std::map<api::grpc::CallId, Call> calls_;
  /// Only during receive_late(): the unary calls and their messages.
  std::vector<std::pair<api::grpc::CallId, std::string>>* postponed_ = nullptr;
  std::string output_;
  std::size_t output_sent_ = 0;
  CoarseClock::Duration output_deadline_ = never;  ///< like Outgoing::deadline
  CoarseClock::Duration deadline_;                 ///< for the preface, later for the next call
  std::size_t received_bytes_ = 0;
  std::size_t buffer_bytes_ = 0;
  std::size_t unframed_bytes_ = 0;  ///< of all calls
  std::int64_t frames_left_ = empty_frames_max;
  CoarseClock::Duration frames_earned_at_;
  std::string failure_;
  State state_ = State::open;
  bool broken_ = false;   ///< nghttp2 must not be used any more
  bool greeted_ = false;  ///< the client has sent its settings
  bool draining_ = false;
  bool tls_required_ = false;
  bool room_wanted_ = false;  ///< a call may have Call::message_refused
};

}  // namespace muster::net::grpc
