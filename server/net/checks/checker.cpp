#include "server/net/checks/checker.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <optional>
#include <thread>
#include <utility>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>

#include "proto/http/resolver.hpp"
#include "server/net/checks/dialogue.hpp"
#include "server/net/checks/redirect.hpp"
#include "server/net/io/descriptors.hpp"

namespace muster::net {
namespace {

namespace asio = boost::asio;
using asio::awaitable;
using asio::ip::tcp;
using boost::system::error_code;
using model::CheckOutcome;
using model::CheckResult;

constexpr auto with_error = asio::as_tuple(asio::use_awaitable);
constexpr std::size_t response_bytes_max = std::size_t{64} * 1024;
/// Servers log an error if a connection is closed while they write. So the rest of a response gets this long.
constexpr std::chrono::milliseconds rest_of_response{250};
/// Results are passed to the loop together.
constexpr std::chrono::milliseconds results_pause{10};
/// Each look-up has a thread. Beyond the limit, a check uses the address that the instance has, and a registration
/// waits for its turn.
constexpr std::chrono::milliseconds look_up_pause{20};
constexpr std::size_t check_look_ups_max = 16, registration_look_ups_max = 64;
constexpr std::chrono::seconds check_look_up_limit{1}, registration_look_up_limit{5};

/// The connection of one check. Its operations fail once the time is up.
class CheckConnection : public std::enable_shared_from_this<CheckConnection> {
 public:
  explicit CheckConnection(asio::io_context& loop) : socket_(loop), timer_(loop) {}

  void close_after(std::chrono::steady_clock::duration span) {
    timer_.expires_after(span);
    timer_.async_wait([weak = weak_from_this()](const error_code& error) {
      const auto self = weak.lock();
      if (error || !self) return;
      self->timed_out_ = true;
      error_code ignored;
      self->socket_.close(ignored);
    });
  }

  awaitable<CheckOutcome> connect(tcp::endpoint to) {
    error_code error;
    socket_.open(to.protocol(), error);
    if (error || is_among_last_descriptors(socket_.native_handle())) co_return CheckOutcome::untried;
    std::tie(error) = co_await socket_.async_connect(to, with_error);
    if (timed_out_) co_return CheckOutcome::timed_out;
    if (is_lack_of_this_host(error)) co_return CheckOutcome::untried;
    if (error) co_return error == asio::error::connection_refused ? CheckOutcome::refused : CheckOutcome::no_route;
    // If nobody listens on a port of this host, the kernel may pick that port, and connect the socket to itself.
    co_return socket_.local_endpoint(error) == to ? CheckOutcome::refused : CheckOutcome::passed;
  }

  awaitable<bool> shake_hands(asio::ssl::context& context, const core::CheckTarget& target) {
    SSL* const session = tls_.emplace(socket_, context).native_handle();
    if (std::string name = tls_name_of(target); !name.empty())
      SSL_ctrl(session, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, name.data());
    static constexpr std::array<unsigned char, 3> http2{2, 'h', '2'};
    if (target.check.kind == model::CheckKind::grpc) SSL_set_alpn_protos(session, http2.data(), http2.size());
    const auto [error] = co_await tls_->async_handshake(asio::ssl::stream_base::client, with_error);
    co_return !error;
  }

  awaitable<CheckResult> talk(Dialogue& dialogue) {
    while (true) {
      if (const std::string bytes = dialogue.output(); !bytes.empty()) co_await write(bytes);
      const std::string_view bytes = co_await read();
      if (bytes.empty()) co_return failure();
      if (auto result = dialogue.input(bytes)) co_return std::move(*result);
    }
  }

  /// The result is empty at the end, after an error, and beyond the limit.
  awaitable<std::string_view> read() {
    std::tuple<error_code, std::size_t> got;
    if (tls_)
      got = co_await tls_->async_read_some(asio::buffer(buffer_), with_error);
    else
      got = co_await socket_.async_read_some(asio::buffer(buffer_), with_error);
    received_ += std::get<1>(got);
    co_return std::string_view(buffer_.data(), received_ > response_bytes_max ? 0 : std::get<1>(got));
  }

  CheckResult failure() const { return {timed_out_ ? CheckOutcome::timed_out : CheckOutcome::bad_response}; }

 private:
  /// The next read shows a failure.
  awaitable<void> write(const std::string& bytes) {
    if (tls_)
      co_await asio::async_write(*tls_, asio::buffer(bytes), with_error);
    else
      co_await asio::async_write(socket_, asio::buffer(bytes), with_error);
  }

  tcp::socket socket_;
  std::optional<asio::ssl::stream<tcp::socket&>> tls_;
  asio::steady_timer timer_;
  std::array<char, 4096> buffer_;
  std::size_t received_ = 0;
  bool timed_out_ = false;
};

}  // namespace

class Checker::Worker : public std::enable_shared_from_this<Worker> {
 public:
  Worker(asio::io_context& loop, std::function<void(core::Checked)> done) : loop_(loop), done_(std::move(done)) {}

  void stop() {
    own_loop_.stop();
    thread_.join();
  }

  /// Any thread.
  void spawn(awaitable<void> task) { asio::co_spawn(own_loop_, std::move(task), asio::detached); }

  awaitable<void> run_all(std::vector<core::CheckRun> runs, Networks allow) {
    for (core::CheckRun& each : runs) spawn(run(std::move(each), allow));
    co_return;
  }

  awaitable<void> resolve(std::string name, std::function<void(std::vector<model::IpAddress>)> done) {
    asio::steady_timer pause(own_loop_);
    for (auto waited = look_up_pause; registration_look_ups_ >= registration_look_ups_max; waited += look_up_pause) {
      if (waited > registration_look_up_limit) break;  // the name service hangs
      pause.expires_after(look_up_pause);
      co_await pause.async_wait(with_error);
    }
    std::vector<model::IpAddress> found;
    if (registration_look_ups_ < registration_look_ups_max)
      found = co_await look_up(name, registration_look_up_limit, registration_look_ups_);
    on_loop([found, callback = std::move(done)] { callback(found); });
  }

 private:
  awaitable<void> run(core::CheckRun run, Networks allow) {
    const std::vector<std::string> addresses = co_await addresses_to_try(run.target, allow);
    const std::string registered = run.target.address;
    CheckResult result{CheckOutcome::name_not_allowed};
    for (const std::string& address : addresses) {
      run.target.address = address;
      CheckResult one = co_await run_at_address(run.target, allow);
      if (address != registered) one.address = address;
      if (address == addresses.front() || one.passed()) result = one;
      if (one.outcome != CheckOutcome::refused) break;  // many servers listen only for one IP version
    }
    report(run.id, std::move(result));
  }

  /// The allowed addresses that the host name has now; that of the instance first.
  awaitable<std::vector<std::string>> addresses_to_try(core::CheckTarget target, Networks allow) {
    std::vector<model::IpAddress> found;
    if (target.check.resolve && check_look_ups_ < check_look_ups_max)
      found = co_await look_up(target.host_name, check_look_up_limit, check_look_ups_);
    std::vector<std::string> out;
    if (found.empty()) out.push_back(target.address);
    for (const model::IpAddress& one : found) {
      if (one == model::parse_ip_address(target.address))
        out.insert(out.begin(), target.address);
      else if (model::may_check(one, *allow))
        out.push_back(model::to_string(one));
    }
    if (out.empty() && !target.needs_address()) out.push_back(target.address);
    co_return out;
  }

  awaitable<CheckResult> run_at_address(core::CheckTarget target, Networks allow) {
    std::vector<core::CheckTarget> all = std::exchange(target.further, {});
    if (target.check.is_run()) all.insert(all.begin(), target);
    CheckResult result{CheckOutcome::passed};
    unsigned failed = 0, warned = 0;
    for (std::size_t i = 0; i < all.size(); ++i) {
      if ((unsigned{target.skipped} >> i & 1U) != 0) continue;
      all[i].address = target.address;
      const CheckResult one = co_await run_one(all[i], allow);
      if (one.warned != 0) warned |= 1U << i;
      if (one.passed()) continue;
      if (result.passed() || one.outcome < result.outcome) result = one;  // the best evidence of a failure
      if (one.was_tried()) failed |= 1U << i;
    }
    result.failed = static_cast<std::uint8_t>(failed);
    result.warned = static_cast<std::uint8_t>(warned);
    co_return result;
  }

  awaitable<CheckResult> run_one(core::CheckTarget target, Networks allow) {
    if (!target.check.host.empty()) {
      target.host_name = target.check.host;
      std::vector<model::IpAddress> found;
      if (const auto address = model::parse_ip_address(target.host_name))
        found.push_back(*address);
      else if (check_look_ups_ < check_look_ups_max)
        found = co_await look_up(target.host_name, check_look_up_limit, check_look_ups_);
      else
        co_return CheckResult{CheckOutcome::untried};
      const auto allowed = std::ranges::find_if(found, [&](const auto& one) { return model::may_check(one, *allow); });
      if (allowed == found.end()) co_return CheckResult{CheckOutcome::name_not_allowed};
      target.address = model::to_string(*allowed);
    }
    CheckResult result;
    try {
      result = co_await follow_redirects(target);
    } catch (const std::exception&) {  // it lacks memory, and stays `untried`
    }
    co_return result;
  }

  /// The time limit is for all requests together.
  awaitable<CheckResult> follow_redirects(core::CheckTarget target) {
    const auto deadline = std::chrono::steady_clock::now() + target.check.timeout();
    const bool is_http = target.check.kind == model::CheckKind::http || target.check.kind == model::CheckKind::https;
    for (unsigned redirects = 0;; ++redirects) {
      const auto connection = std::make_shared<CheckConnection>(own_loop_);
      connection->close_after(deadline - std::chrono::steady_clock::now());
      std::string location;
      CheckResult result = co_await attempt(*connection, target, location);
      if (is_http && (result.passed() || result.is_answer())) spawn(read_rest(connection));
      std::optional<core::CheckTarget> next = redirected(target, result.status, location);
      if (!next || redirects == redirects_max) co_return result;
      target = std::move(*next);
    }
  }

  static awaitable<void> read_rest(std::shared_ptr<CheckConnection> connection) {
    connection->close_after(rest_of_response);
    for (bool more = true; more;) more = !(co_await connection->read()).empty();
  }

  awaitable<CheckResult> attempt(CheckConnection& connection, const core::CheckTarget& target, std::string& location) {
    const tcp::endpoint to(asio::ip::make_address(target.address), target.port);
    const CheckOutcome connected = co_await connection.connect(to);
    if (connected != CheckOutcome::passed) co_return CheckResult{connected};
    if (target.tls) {
      const bool secured = co_await connection.shake_hands(tls_, target);
      if (!secured) co_return connection.failure();
    }
    if (target.check.kind == model::CheckKind::tcp) co_return CheckResult{CheckOutcome::passed};
    const auto dialogue = target.check.kind == model::CheckKind::grpc ? grpc_dialogue(target) : http_dialogue(target);
    CheckResult result = co_await connection.talk(*dialogue);
    location = dialogue->location();
    co_return result;
  }

  awaitable<std::vector<model::IpAddress>> look_up(const std::string& name, std::chrono::seconds limit,
                                                   std::size_t& running) {
    http::Stop never;
    ++running;
    const auto addresses = co_await resolver_.resolve(name, limit, never);
    --running;
    std::vector<model::IpAddress> out;
    for (const asio::ip::address& each : addresses)
      if (const auto address = model::parse_ip_address(each.to_string())) out.push_back(*address);
    co_return out;
  }

  void report(std::uint64_t id, CheckResult result) {
    results_.push_back({id, std::move(result)});
    if (results_.size() > 1) return;
    results_timer_.expires_after(results_pause);
    results_timer_.async_wait([this](const error_code&) {
      on_loop([this, results = std::exchange(results_, {})] {
        for (const core::Checked& each : results) done_(each);
      });
    });
  }

  void on_loop(std::function<void()> task) {
    asio::post(loop_, [weak = weak_from_this(), run = std::move(task)] {
      if (const auto self = weak.lock()) run();
    });
  }

  asio::io_context& loop_;
  const std::function<void(core::Checked)> done_;
  asio::ssl::context tls_{asio::ssl::context::tls_client};
  asio::io_context own_loop_{1};
  http::Resolver resolver_{own_loop_};
  asio::steady_timer results_timer_{own_loop_};
  std::vector<core::Checked> results_;
  std::size_t check_look_ups_ = 0, registration_look_ups_ = 0;
  asio::executor_work_guard<asio::io_context::executor_type> work_{own_loop_.get_executor()};
  std::thread thread_{[this] { own_loop_.run(); }};
};

Checker::Checker(asio::io_context& loop, std::function<void(core::Checked)> done)
    : worker_(std::make_shared<Worker>(loop, std::move(done))) {}

Checker::~Checker() {
  worker_->stop();
}

void Checker::run(std::vector<core::CheckRun> runs, Networks allow) {
  worker_->spawn(worker_->run_all(std::move(runs), std::move(allow)));
}

void Checker::resolve(std::string name, std::function<void(std::vector<model::IpAddress>)> done) {
  worker_->spawn(worker_->resolve(std::move(name), std::move(done)));
}

}  // namespace muster::net
