#include "server/net/server.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <memory>
#include <optional>
#include <system_error>
#include <utility>

#include <boost/asio/post.hpp>

#include "server/net/io/endpoint.hpp"
#include "server/net/server_impl.hpp"

namespace muster::net {
namespace {

using boost::asio::ip::tcp;
using boost::system::error_code;
using std::chrono::milliseconds;

constexpr milliseconds resume_turn{1};
constexpr milliseconds longest_deadline_tick{250};
constexpr milliseconds shortest_deadline_tick{5};
constexpr std::chrono::seconds report_interval{1};
constexpr std::chrono::seconds rare_report_interval{10};
/// How long the server stays behind after the last sign. Dropped clients pause before they return.
constexpr milliseconds catch_up_time{3'000};
/// Longer than a burst, and well below the time after which a usual lease is late.
constexpr milliseconds heartbeats_crowded_max{5'000};

/// Returns a quarter of the shortest time-out. Deadlines are up to two ticks late.
milliseconds tick_for(const Limits& limits) {
  const milliseconds shortest = std::min(
      {limits.header_timeout, limits.body_timeout, limits.idle_timeout, limits.write_timeout, limits.stream_timeout});
  return std::clamp(shortest / 4, shortest_deadline_tick, longest_deadline_tick);
}

}  // namespace

void Server::Impl::opened(OpenPort& port) {
  ports_.push_back(&port);
  if (std::exchange(polling_, true)) return;
  for (Poller* one : pollers()) one->start();
}

void Server::Impl::closing(OpenPort& port) {
  std::erase(ports_, &port);
  for_each_session([&](Session& session) {
    if (&session.port() == &port.shared()) session.close();
  });
}

void Server::Impl::accepted(const Port& port, std::unique_ptr<ByteStream> stream, const tcp::endpoint& peer) {
  if (stats.open >= limits.connections) close_inactive();
  const bool full = stats.open >= limits.connections;
  if (full) {
    ++stats.refused_full;
    if (refused_open_ >= limits.refused_kept) {  // the client may see a reset instead of a 503
      return;
    }
  } else {
    ++stats.accepted;
    if (accepted_) accepted_();
  }
  ++(full ? refused_open_ : stats.open);
  if (!ticking_) start_ticking();
  if (!has_ticked_) pauses.note_first_connection(stream->descriptor(), std::chrono::steady_clock::now());
  auto caller = std::make_shared<core::Caller>();
  caller->address = plain(peer.address()).to_string();
  if (!full) {
    caller->connection = stats.accepted;
    hosts.add(caller->address, caller->connection, stream->descriptor(), std::chrono::steady_clock::now());
  }
  const SessionPtr session(
      new Session(*this, port, std::move(stream), std::move(caller), network_of(peer.address()), !full));
  sessions_.push_back(*session);
  intrusive_ptr_add_ref(session.get());  // The list's reference.
  if (!session->start_polling()) {
    report(std::string("cannot watch a connection, which is closed: ") + std::generic_category().message(errno));
    return session->close();
  }
  if (full) {
    session->refuse();
  } else {
    session->serve(port.for_peers && precedence->behind() &&
                   reserved.admit(ReservedCallers::key_of(peer.address()), std::chrono::steady_clock::now()));
  }
}

void Server::Impl::accept_failed(const std::string& reason, unsigned turned_away) {
  ++stats.accept_errors;
  stats.refused_full += turned_away;
  report("cannot accept connections: " + reason + "; trying again every 100 ms. " + std::to_string(turned_away) +
         " clients got a 503. Raise the limit of open files, or lower http.connections.");
}

void Server::Impl::session_closed(Session& session) {
  sessions_.erase(sessions_.iterator_to(session));
  hosts.remove(session.caller().connection);
  if (closed_ && session.counted()) closed_(session.caller().connection, session.client_closed());
  --(session.counted() ? stats.open : refused_open_);
  intrusive_ptr_release(&session);
  finish_draining_if_empty();
}

void Server::Impl::resume_later(Session& session) {
  to_resume_.emplace_back(&session);
  if (to_resume_.size() == 1) post_resume();
}

/// All sessions with more input share one turn. With a turn each, a thousand of them would starve the pollers.
void Server::Impl::post_resume() {
  boost::asio::post(loop, [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    if (self->precedence->sits_out(Work::resumed)) return self->post_resume();
    const auto until = std::chrono::steady_clock::now() + resume_turn;
    do {
      self->to_resume_.front()->resume();
      self->to_resume_.pop_front();
      if (self->resume_mark_.is_set() && --self->before_resume_mark_ == 0) self->resume_mark_.clear();
    } while (!self->to_resume_.empty() && std::chrono::steady_clock::now() < until);
    self->precedence->note_turn(until - resume_turn);
    self->precedence->set_crowded(Work::resumed, !self->to_resume_.empty());
    if (!self->to_resume_.empty()) self->post_resume();
  });
}

void Server::Impl::report_rarely(std::chrono::steady_clock::time_point& next, const std::string& sentence) {
  const auto present = std::chrono::steady_clock::now();
  if (present < next) return;
  next = present + rare_report_interval;
  if (report_) report_(sentence);
}

void Server::Impl::report(const std::string& sentence) {
  const auto present = std::chrono::steady_clock::now();
  if (last_report_ && present - *last_report_ < report_interval) return;
  last_report_ = present;
  if (report_) report_(sentence);
}

void Server::Impl::start_ticking() {
  ticking_ = true;
  has_ticked_ = false;
  clock.start(tick_for(limits));
  tick();
}

/// One timer serves all sessions: a timer per operation would cost more than the operation.
void Server::Impl::tick() {
  tick_.expires_after(clock.period());
  tick_.async_wait([weak = weak_from_this()](const error_code&) {
    const auto self = weak.lock();
    if (!self || !self->ticking_) return;
    self->clock.tick();
    self->has_ticked_ = true;
    self->pauses.note_running(std::chrono::steady_clock::now());
    self->check_sessions_and_queues();
    self->hosts.pass_time(std::chrono::steady_clock::now());
    self->body_files.drop_unread();
    const bool accepted = std::exchange(self->accepted_at_tick_, self->stats.accepted) != self->stats.accepted;
    if (self->sessions_.empty() && (self->draining || !(accepted || self->precedence->behind()))) {
      self->ticking_ = false;
      self->body_files = {};
    } else {
      self->tick();
    }
  });
}

void Server::Impl::check_sessions_and_queues() {
  bool overloaded = check_resumed();
  overloaded |= departures.check();
  overloaded |= check_heartbeats();
  deadline_checks.run(clock.now(), [&](DeadlineChecks::Checked& checked) {
    const SessionPtr session(&static_cast<Session&>(checked));
    if (!session->is_open()) return;
    overloaded |= session->handshake_waits_too_long();
    session->check_deadline();
    if (session->is_open()) deadline_checks.at(*session, session->next_check());
  });
  for (Poller* one : pollers()) overloaded |= one->check(clock);
  for (OpenPort* port : ports_) overloaded |= port->listener().check();
  if (overloaded) behind_until_ = clock.now() + catch_up_time;
  set_behind(clock.now() < behind_until_);
}

/// Where many instances share a connection, each heartbeat waits at the client for the response to the last one. The
/// wait here then stays short however late they are, and only a queue that hardly ever empties shows the overload.
bool Server::Impl::check_heartbeats() {
  const milliseconds step = precedence->crowded(Work::heartbeats) ? clock.period() : -4 * clock.period();
  heartbeats_crowded_for_ = std::clamp(heartbeats_crowded_for_ + step, milliseconds(0), heartbeats_crowded_max);
  return heartbeats_crowded_for_ == heartbeats_crowded_max;
}

bool Server::Impl::check_resumed() {
  if (resume_mark_.is_set() || to_resume_.empty()) return resume_mark_.is_overdue(clock);
  resume_mark_.set(clock);
  before_resume_mark_ = to_resume_.size();
  return false;
}

void Server::Impl::set_behind(bool behind) {
  std::vector<ReservedCallers::Key> callers;
  if (behind) callers = reserved.keys(std::chrono::steady_clock::now());
  if (callers != steered_) {
    steered_ = std::move(callers);
    for (OpenPort* port : ports_)
      if (port->shared().for_peers) port->listener().reserve_for(steered_);
  }
  if (behind == precedence->behind()) return;
  precedence->set_behind(behind);
  if (!behind)
    for (OpenPort* port : ports_) port->listener().lift_limit();
  if (behind_changed_) behind_changed_(behind);
}

void Server::Impl::drain(milliseconds deadline, std::function<void()> done) {
  drained_ = std::move(done);
  draining = true;
  for (OpenPort* port : ports_) port->stop_accepting();
  for_each_session([](Session& session) { session.drain(); });
  drain_deadline_.expires_after(deadline);
  drain_deadline_.async_wait([weak = weak_from_this()](const error_code& error) {
    const auto self = weak.lock();
    if (!error && self) self->for_each_session([](Session& session) { session.close(); });
  });
  finish_draining_if_empty();
}

void Server::Impl::finish_draining_if_empty() {
  if (!draining || !drained_ || !sessions_.empty()) return;
  drain_deadline_.cancel();
  for (Poller* one : pollers()) one->stop();
  boost::asio::post(loop, std::exchange(drained_, nullptr));
}

void Server::Impl::close() {
  drained_ = nullptr;
  ticking_ = false;
  while (!ports_.empty()) ports_.back()->close();
  for (Poller* one : pollers()) one->stop();
  tick_.cancel();
  drain_deadline_.cancel();
  workers.stop();
}

Server::Server(boost::asio::io_context& loop, api::Handler& handler, api::Refuse refuse, Limits limits,
               std::function<void(const std::string&)> report)
    : impl_(std::make_shared<Impl>(loop, handler, refuse, limits, std::move(report))) {}

Server::~Server() {
  impl_->close();
}

void Server::set_upgrades(Upgrades* upgrades) {
  if (upgrades) impl_->upgrade_path = upgrades->path();
  impl_->upgrades = upgrades;
  impl_->precedence->count_peer_messages([upgrades] { return upgrades ? upgrades->messages_received() : 0; });
}

void Server::on_closed(Closed closed) {
  impl_->on_closed(std::move(closed));
}

void Server::watch_hosts(HostWatch::Listener listener) {
  impl_->hosts.set_listener(std::move(listener));
}

void Server::on_accepted(std::function<void()> accepted) {
  impl_->on_accepted(std::move(accepted));
}

void Server::on_behind(std::function<void(bool behind)> changed) {
  impl_->on_behind(std::move(changed));
}

void Server::set_health_paths(std::vector<std::string> paths) {
  impl_->health_paths = std::move(paths);
}

void Server::start_workers(std::size_t threads) {
  impl_->workers.start(threads);
}

void Server::listen(const std::string& address, std::uint16_t port) {
  impl_->main_port().open(address, port);
}

std::unique_ptr<PortPair> Server::listen(const PortPair::Wanted& wanted) {
  return open_pair(impl_->loop, *impl_, wanted);
}

std::uint16_t Server::port() const {
  return impl_->main_port().number();
}

void Server::set_limits(Limits limits) {
  impl_->limits = limits;
  impl_->clock.set_period(tick_for(limits));
}

void Server::set_tls(TlsContextPtr context) {
  impl_->tls = std::move(context);
}

void Server::check_watchers(const std::function<bool(api::Connection&)>& allowed) {
  impl_->check_watchers(allowed);
}

void Server::drain(std::chrono::milliseconds deadline, std::function<void()> done) {
  impl_->drain(deadline, std::move(done));
}

const Limits& Server::limits() const {
  return impl_->limits;
}

const Stats& Server::stats() const {
  impl_->stats.unsent_bytes = impl_->unsent.bytes();
  impl_->stats.request_bytes = impl_->request_bytes;
  impl_->stats.behind = impl_->precedence->behind();
  return impl_->stats;
}

}  // namespace muster::net
