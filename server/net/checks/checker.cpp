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

#include "server/net/checks/dial.hpp"
#include "server/net/checks/dialogue.hpp"
#include "server/net/checks/host_names.hpp"
#include "server/net/checks/redirect.hpp"
#include "server/net/tls/tls_context.hpp"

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
/// A check that has an address to fall back on waits this long for its name. Any other waits for its whole timeout.
constexpr std::chrono::milliseconds check_look_up_patience{500};
/// Some clients give up on a registration after 3 s.
constexpr std::chrono::milliseconds registration_look_up_patience{1500};
/// An answer that came too late for one check counts for the next, even if that is delayed by this time. An older one
/// does not count, since another node may have moved the instance meanwhile.
constexpr std::chrono::seconds late_answer_slack{10};

/// Whether the other side has ended TLS with an alert.
bool is_tls_alert(const error_code& error) {
  return error.category() == asio::error::get_ssl_category() &&
         ERR_GET_REASON(static_cast<unsigned long>(error.value())) >= SSL_AD_REASON_OFFSET;
}

/// Whether a target may give this result because it has got no client certificate. Some end the connection. Others
/// finish the handshake, and refuse the request: nginx does so with 400.
bool may_be_for_lack_of_certificate(const CheckResult& result) {
  constexpr std::uint16_t permission_denied = 7, unauthenticated = 16;
  if (result.outcome == CheckOutcome::http_status) return result.status / 100 == 4;
  if (result.outcome == CheckOutcome::grpc_status)
    return result.status == permission_denied || result.status == unauthenticated;
  return result.outcome == CheckOutcome::bad_response &&
         (result.status == 0 || result.status == CheckResult::client_certificate_refused);
}

/// Where a check may connect, in the order to try.
struct Destinations {
  Destinations() = default;
  /// `was_asked` is the result of HostNames::refresh().
  Destinations(const HostNames::Addresses& found, const Checker::Networks& allow, bool was_asked) {
    for (const model::IpAddress& one : found)
      if (model::may_check(one, *allow)) addresses.push_back(model::to_string(one));
    is_unresolved = found.empty();
    if (was_asked || !is_unresolved) failure.outcome = CheckOutcome::name_not_allowed;
    if (was_asked && is_unresolved) failure.status = CheckResult::unresolved_name;
  }

  void prefer(const std::string& address) {
    if (const auto found = std::ranges::find(addresses, address); found != addresses.end())
      std::rotate(addresses.begin(), found, found + 1);
  }

  std::vector<std::string> addresses;
  bool is_unresolved = false;
  CheckResult failure;  ///< the result of a check if there are no addresses
};

/// The connection of one check. Its operations fail once the time is up.
class CheckConnection : public std::enable_shared_from_this<CheckConnection> {
 public:
  /// What has become of the node's client certificate.
  enum class OwnCertificate : std::uint8_t { not_asked_for, withheld, unusable, presented };

  CheckConnection(asio::io_context& loop, bool may_present_certificate)
      : socket_(loop), timer_(loop), may_present_certificate_(may_present_certificate) {}

  OwnCertificate own_certificate() const { return own_certificate_; }
  bool has_received() const { return received_ > 0; }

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

  /// Sets the address of `target` to the one that has given the outcome.
  awaitable<CheckOutcome> connect(const std::vector<std::string>& addresses, core::CheckTarget& target,
                                  std::chrono::steady_clock::time_point deadline) {
    std::vector<tcp::endpoint> endpoints;
    endpoints.reserve(addresses.size());
    for (const std::string& address : addresses) endpoints.emplace_back(asio::ip::make_address(address), target.port);
    const Dialed dialed = co_await dial_any(socket_, std::move(endpoints), deadline);
    target.address = addresses[dialed.endpoint];
    close_after(deadline - std::chrono::steady_clock::now());
    co_return dialed.outcome;
  }

  awaitable<bool> shake_hands(CheckTlsPtr rules, const core::CheckTarget& target) {
    rules_ = std::move(rules);
    SSL* const session = tls_.emplace(socket_, rules_->new_session(target)).native_handle();
    const auto on_request = [](SSL* asked, void* self) {
      static_cast<CheckConnection*>(self)->choose_certificate(asked);
      return 1;
    };
    SSL_set_cert_cb(session, on_request, this);
    const auto [error] = co_await tls_->async_handshake(asio::ssl::stream_base::client, with_error);
    if (error) failure_ = verification_failure(session).value_or(failure_of_handshake());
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
    // In TLS 1.3, a server judges the client's certificate only after the client has finished its handshake.
    if (received_ == 0 && is_tls_alert(std::get<0>(got))) failure_ = failure_of_handshake();
    received_ += std::get<1>(got);
    co_return std::string_view(buffer_.data(), received_ > response_bytes_max ? 0 : std::get<1>(got));
  }

  CheckResult failure() const { return timed_out_ ? CheckResult{CheckOutcome::timed_out} : failure_; }

 private:
  void choose_certificate(SSL* session) {
    if (!may_present_certificate_ || !rules_->has_certificate_for(session))
      own_certificate_ = OwnCertificate::withheld;
    else if (!rules_->certificate_flaw(present_second()).empty())
      own_certificate_ = OwnCertificate::unusable;
    else
      own_certificate_ = OwnCertificate::presented;
    if (own_certificate_ != OwnCertificate::presented) SSL_certs_clear(session);
  }

  CheckResult failure_of_handshake() const {
    const bool was_asked = own_certificate_ != OwnCertificate::not_asked_for;
    return {CheckOutcome::bad_response, was_asked ? CheckResult::client_certificate_refused : CheckResult::tls_failed};
  }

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
  const bool may_present_certificate_;
  OwnCertificate own_certificate_ = OwnCertificate::not_asked_for;
  CheckTlsPtr rules_;
  CheckResult failure_{CheckOutcome::bad_response};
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

  awaitable<void> set_tls(CheckTlsPtr tls) {
    tls_ = std::move(tls);
    co_return;
  }

  awaitable<void> run_all(std::vector<core::CheckRun> runs, Networks allow) {
    for (core::CheckRun& each : runs) spawn(run(std::move(each), allow));
    co_return;
  }

  awaitable<void> resolve(std::string name, std::function<void(std::vector<model::IpAddress>)> done) {
    const auto began = HostNames::Clock::now();
    co_await names_.refresh(name, registration_look_up_patience, /*is_urgent=*/true);
    const HostNames::Addresses found = names_.addresses(name, began);
    on_loop([found, callback = std::move(done)] { callback(found); });
  }

 private:
  awaitable<void> run(core::CheckRun run, Networks allow) {
    CheckResult result;
    try {
      Destinations own = co_await destinations_of_instance(run.target, allow);
      result = co_await run_checks(run.target, own, allow);
      if (!own.addresses.empty() &&
          model::parse_ip_address(own.addresses.front()) != model::parse_ip_address(run.target.address))
        result.address = own.addresses.front();
    } catch (const std::exception&) {  // it lacks memory, and stays `untried`
    }
    report(run.id, std::move(result));
  }

  /// The addresses that the host name has now, with that of the instance first. Without an answer, it is the only one.
  awaitable<Destinations> destinations_of_instance(const core::CheckTarget& target, Networks allow) {
    const std::optional<model::IpAddress> known = model::parse_ip_address(target.address);
    HostNames::Addresses found;
    bool was_asked = true;
    if (target.check.resolve) {
      const auto since = HostNames::Clock::now() - target.check.interval() - late_answer_slack;
      const bool can_go_on = known || !target.needs_address() || !names_.addresses(target.host_name, since).empty();
      const auto patience = can_go_on ? check_look_up_patience : target.check.timeout();
      was_asked = co_await names_.refresh(target.host_name, patience);
      found = names_.addresses(target.host_name, since);
    }
    if (found.empty() && known) found.push_back(*known);
    Destinations out(found, allow, was_asked);
    if (known) out.prefer(model::to_string(*known));
    co_return out;
  }

  /// For a check that names another host than the instance.
  awaitable<Destinations> destinations_of_host(const model::Check& check, Networks allow) {
    if (const auto address = model::parse_ip_address(check.host))
      co_return Destinations(HostNames::Addresses(1, *address), allow, /*was_asked=*/true);
    const auto patience = names_.addresses(check.host).empty() ? check.timeout() : check_look_up_patience;
    const bool was_asked = co_await names_.refresh(check.host, patience);
    co_return Destinations(names_.addresses(check.host), allow, was_asked);
  }

  /// Afterwards, the first of `own` is the address at which the instance has accepted a connection.
  awaitable<CheckResult> run_checks(core::CheckTarget target, Destinations& own, Networks allow) {
    if (!target.check.is_run() && own.addresses.empty() && !own.is_unresolved) co_return own.failure;
    std::vector<core::CheckTarget> all = std::exchange(target.further, {});
    if (target.check.is_run()) all.insert(all.begin(), target);
    CheckResult result{CheckOutcome::passed};
    unsigned failed = 0, warned = 0;
    for (std::size_t i = 0; i < all.size(); ++i) {
      if ((unsigned{target.skipped} >> i & 1U) != 0) continue;
      Destinations other;
      if (!all[i].check.host.empty()) {
        all[i].host_name = all[i].check.host;
        other = co_await destinations_of_host(all[i].check, allow);
      }
      Destinations& destinations = all[i].check.host.empty() ? own : other;
      const CheckResult one = co_await follow_redirects(all[i], destinations);
      if (one.warned != 0) warned |= 1U << i;
      if (one.passed()) continue;
      if (result.passed() || one.outcome < result.outcome) result = one;  // the best evidence of a failure
      if (one.was_tried()) failed |= 1U << i;
    }
    result.failed = static_cast<std::uint8_t>(failed);
    result.warned = static_cast<std::uint8_t>(warned);
    co_return result;
  }

  /// The time limit is for all requests together. A redirect stays at the address that has sent it.
  awaitable<CheckResult> follow_redirects(core::CheckTarget target, Destinations& destinations) {
    std::vector<std::string> addresses = destinations.addresses;
    if (addresses.empty()) co_return destinations.failure;
    const auto deadline = std::chrono::steady_clock::now() + target.check.timeout();
    const bool is_http = target.check.kind == model::CheckKind::http || target.check.kind == model::CheckKind::https;
    bool may_present_certificate = true;
    for (unsigned redirects = 0;;) {
      const auto connection = std::make_shared<CheckConnection>(own_loop_, may_present_certificate);
      const CheckOutcome connected = co_await connection->connect(addresses, target, deadline);
      if (connected != CheckOutcome::passed) co_return CheckResult{connected};
      destinations.prefer(target.address);
      addresses.assign(1, target.address);
      std::string location;
      CheckResult result = co_await attempt(*connection, target, location);
      const auto certificate = connection->own_certificate();
      // A target that names no CAs may refuse this certificate, and yet need none.
      if (certificate == CheckConnection::OwnCertificate::presented && result.outcome == CheckOutcome::bad_response &&
          !connection->has_received()) {
        may_present_certificate = false;
        continue;
      }
      if (certificate == CheckConnection::OwnCertificate::unusable && may_be_for_lack_of_certificate(result))
        co_return CheckResult{CheckOutcome::not_allowed, CheckResult::own_certificate_unusable};
      if (is_http && (result.passed() || result.is_answer())) spawn(read_rest(connection));
      std::optional<core::CheckTarget> next = redirected(target, result.status, location);
      if (!next || redirects == redirects_max) co_return result;
      ++redirects;
      may_present_certificate = true;
      target = std::move(*next);
    }
  }

  static awaitable<void> read_rest(std::shared_ptr<CheckConnection> connection) {
    connection->close_after(rest_of_response);
    for (bool more = true; more;) more = !(co_await connection->read()).empty();
  }

  awaitable<CheckResult> attempt(CheckConnection& connection, const core::CheckTarget& target, std::string& location) {
    if (target.tls) {
      // What this node lacks says nothing about an instance whose port is open. The other nodes are asked instead.
      if (target.check.options.verifies && !tls_->can_verify(target.check.options, present_second()))
        co_return CheckResult{CheckOutcome::not_allowed, CheckResult::no_authorities};
      const bool secured = co_await connection.shake_hands(tls_, target);
      if (!secured) co_return connection.failure();
    }
    if (target.check.kind == model::CheckKind::tcp) co_return CheckResult{CheckOutcome::passed};
    const auto dialogue = target.check.kind == model::CheckKind::grpc ? grpc_dialogue(target) : http_dialogue(target);
    CheckResult result = co_await connection.talk(*dialogue);
    location = dialogue->location();
    co_return result;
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
  CheckTlsPtr tls_ = std::make_shared<const CheckTls>();
  asio::io_context own_loop_{1};
  HostNames names_{own_loop_};
  asio::steady_timer results_timer_{own_loop_};
  std::vector<core::Checked> results_;
  asio::executor_work_guard<asio::io_context::executor_type> work_{own_loop_.get_executor()};
  std::thread thread_{[this] { own_loop_.run(); }};
};

Checker::Checker(asio::io_context& loop, std::function<void(core::Checked)> done)
    : worker_(std::make_shared<Worker>(loop, std::move(done))) {}

Checker::~Checker() {
  worker_->stop();
}

void Checker::set_tls(CheckTlsPtr tls) {
  worker_->spawn(worker_->set_tls(std::move(tls)));
}

void Checker::run(std::vector<core::CheckRun> runs, Networks allow) {
  worker_->spawn(worker_->run_all(std::move(runs), std::move(allow)));
}

void Checker::resolve(std::string name, std::function<void(std::vector<model::IpAddress>)> done) {
  worker_->spawn(worker_->resolve(std::move(name), std::move(done)));
}

}  // namespace muster::net
