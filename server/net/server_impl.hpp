#pragma once

#include <array>
#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/steady_timer.hpp>

#include "server/net/open_port.hpp"
#include "server/net/server.hpp"
#include "server/net/session.hpp"

namespace muster::net {

class Server::Impl final : public ServerContext, public OpenPort::Owner, public std::enable_shared_from_this<Impl> {
 public:
  Impl(boost::asio::io_context& io, api::Handler& handler, api::Refuse refuse, Limits initial,
       std::function<void(const std::string&)> report_function)
      : ServerContext(io, std::move(initial)),
        report_(std::move(report_function)),
        main_(io, *this, {.handler = &handler, .refuse = refuse, .for_peers = true}),
        tick_(io),
        drain_deadline_(io) {}

  HostWatch hosts;

  OpenPort& main_port() { return main_; }

  std::shared_ptr<Precedence> shared_precedence() const override { return precedence; }
  void opened(OpenPort& port) override;
  void closing(OpenPort& port) override;
  void accepted(const Port& port, std::unique_ptr<ByteStream> stream,
                const boost::asio::ip::tcp::endpoint& peer) override;
  void accept_failed(const std::string& reason, unsigned turned_away) override;
  void session_closed(Session& session) override;
  void resume_later(Session& session) override;
  void cut_slow_readers_later() override;
  void refuse_requests(const Session& growing) override;
  void report_tls(const std::string& sentence) override { report_rarely(next_tls_report_, sentence); }
  void report_grpc(const std::string& sentence) override { report_rarely(next_grpc_report_, sentence); }
  void report(const std::string& sentence) override;

  void drain(std::chrono::milliseconds deadline, std::function<void()> done);
  void close();
  void check_watchers(const std::function<bool(api::Connection&)>& allowed) {
    for_each_session([&](Session& session) {
      session.check_grpc_access();
      if (session.is_watching() && (session.lacks_tls() || !allowed(session.connection()))) session.close();
    });
  }
  void on_closed(Closed closed) { closed_ = std::move(closed); }
  void on_accepted(std::function<void()> accepted) { accepted_ = std::move(accepted); }
  void on_behind(std::function<void(bool)> changed) { behind_changed_ = std::move(changed); }

 private:
  void report_rarely(std::chrono::steady_clock::time_point& next, const std::string& sentence);
  void start_ticking();
  void tick();
  void check_sessions_and_queues();
  bool check_resumed();
  bool check_heartbeats();
  void set_behind(bool behind);
  std::array<Poller*, 3> pollers() const { return {poller.get(), heartbeat_poller.get(), newcomer_poller.get()}; }
  void finish_draining_if_empty();
  void post_resume();
  void cut_slow_readers();
  void close_inactive();
  template <typename Action>
  void for_each_session(Action action) {
    std::vector<SessionPtr> open;
    open.reserve(sessions_.size());
    for (Session& session : sessions_) open.emplace_back(&session);
    for_each(open, action);
  }
  /// Calls `action` for each open session. An action may close other sessions, because it may call a handler, which may
  /// respond to other requests.
  template <typename Action>
  static void for_each(const std::vector<SessionPtr>& sessions, Action action) {
    for (const SessionPtr& session : sessions)
      if (session->is_open()) action(*session);
  }

  std::function<void(const std::string&)> report_;
  Closed closed_;
  std::function<void()> accepted_;
  OpenPort main_;
  std::vector<OpenPort*> ports_;  ///< those that listen, or did until the drain began
  bool polling_ = false;
  boost::intrusive::list<Session> sessions_;
  std::deque<SessionPtr> to_resume_;  ///< while it is not empty, a turn is posted or runs
  QueueMark resume_mark_;
  std::size_t before_resume_mark_ = 0;  ///< how many of `to_resume_`
  std::function<void(bool)> behind_changed_;
  std::chrono::milliseconds behind_until_{0};
  std::chrono::milliseconds heartbeats_crowded_for_{0};  ///< grows while they queue, and otherwise shrinks faster
  std::vector<ReservedCallers::Key> steered_;            ///< the callers that have their own queue now
  std::uint64_t accepted_at_tick_ = 0;
  std::size_t refused_open_ = 0;
  boost::asio::steady_timer tick_;
  boost::asio::steady_timer drain_deadline_;
  std::function<void()> drained_;
  bool has_ticked_ = false;  ///< since the ticks last began
  bool ticking_ = false;
  bool cut_due_ = false;
  std::optional<std::chrono::milliseconds> all_busy_at_;
  std::optional<std::chrono::steady_clock::time_point> last_report_;
  std::chrono::steady_clock::time_point next_tls_report_;
  std::chrono::steady_clock::time_point next_grpc_report_;
};

}  // namespace muster::net
