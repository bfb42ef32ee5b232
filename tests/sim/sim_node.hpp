#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "server/core/node.hpp"
#include "tests/sim/clock.hpp"
#include "tests/sim/oracle.hpp"
#include "tests/sim/random.hpp"
#include "tests/sim/schedule.hpp"
#include "tests/sim/trace.hpp"

namespace muster::sim {

struct SimNodeOptions {
  core::Settings settings;
  std::int64_t drift_ppm = 0;
  /// The longest delay of a timer while the loop is busy.
  Time wake_up_late_max = 2ms;
};

/// A machine that runs one core::Node: its clocks, its event loop with a timer, and its sockets with the requests that
/// wait in them. Does in virtual time what the daemon does, and reports every step to the oracles.
class SimNode {
 public:
  using ReplyTo = std::function<void(const core::Outcome&)>;

  SimNode(Schedule& schedule, Random random, SimNodeOptions options);

  /// A request reaches the node's socket. `reply_to` may be empty.
  void receive(core::CallerPtr caller, core::Command command, ReplyTo reply_to);

  /// Stops the process, as SIGSTOP does. Time goes on, and requests wait in their sockets.
  void pause();
  /// Suspends the machine: its monotonic clock stops too.
  void suspend();
  void resume();
  bool stopped() const { return stopped_; }
  /// How many times the node was stopped since `running`. Oracles allow a tolerance for each stop: see wake_up_gap_max.
  std::size_t stops_since(core::Monotonic running) const;
  /// The length of those of them that were too short to be pauses. They count as time, in which nothing is evicted.
  core::Monotonic short_stops_since(core::Monotonic running) const;
  /// Whether a renewal or registration of this instance arrived during a stop and was not read yet. Ignores stops that
  /// are too short for the node to notice.
  bool renewal_waits(const core::Key& key) const;

  /// A node notices a pause because a timer comes late. It therefore measures each pause a little too short, by at most
  /// this much.
  static constexpr core::Monotonic wake_up_gap_max = 200ms;

  SimClock& clock() { return clock_; }
  core::Now now() const { return clock_.read(schedule_.now()); }
  /// The node's monotonic time without its pauses.
  core::Monotonic running() const;

  core::Node& core() { return *core_; }
  const core::Settings& settings() const { return settings_; }
  Trace& trace() { return trace_; }
  const Trace& trace() const { return trace_; }
  std::uint64_t steps() const { return steps_; }

  /// Oracles run in the order in which they were added.
  void add(std::shared_ptr<Oracle> oracle) { oracles_.push_back(std::move(oracle)); }
  void poll();

 private:
  struct Waiting {
    core::CallerPtr caller;
    core::Command command;
    ReplyTo reply_to;
  };

  void step(const core::Event& event, const ReplyTo& reply_to);
  void check_effects(const core::Event& event, core::Now now, const core::Effects& effects);
  void serve_waiting();
  void plan_wake_up(core::Monotonic when);
  void on_timer(std::uint64_t plan);

  Schedule& schedule_;
  Random random_;
  SimClock clock_;
  core::Settings settings_;
  Time wake_up_late_max_;
  std::unique_ptr<core::Node> core_;
  std::vector<std::shared_ptr<Oracle>> oracles_;
  std::deque<Waiting> waiting_;
  Snapshots snapshots_;
  Trace trace_;
  bool stopped_ = false;
  bool suspended_ = false;
  bool timer_missed_ = false;
  Time stopped_since_{0};
  /// The length of the last stop. Zero if the machine was suspended, since no clock of the node shows that.
  Time last_stop_{0};
  core::Monotonic stutter_until_ = core::Monotonic::min();  ///< as in core::RunningTime
  core::Monotonic paused_{0};
  std::vector<core::Monotonic> stops_;                         ///< the running time of each stop
  std::vector<std::pair<core::Monotonic, Time>> short_stops_;  ///< the running time and the length of each
  bool planned_ = false;                                       ///< a timer is set for wake_up_
  core::Monotonic wake_up_{0};
  std::uint64_t plan_ = 0;  ///< the number of the latest timer; earlier timers are ignored
  core::RequestId next_id_ = 1;
  std::uint64_t steps_ = 0;
};

}  // namespace muster::sim
