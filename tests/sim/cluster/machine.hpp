#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "server/core/node.hpp"
#include "tests/sim/clock.hpp"
#include "tests/sim/cluster/disk.hpp"
#include "tests/sim/cluster/effects_hash.hpp"
#include "tests/sim/schedule.hpp"

namespace muster::sim {

/// One machine of a cluster: its clocks, its disk and its process. The process can be paused, killed and started again.
/// Messages to a paused process wait; messages to a dead one are lost.
class Machine {
 public:
  /// Receives the messages that the node sends.
  using Post = std::function<void(Machine& from, core::Outgoing message)>;
  /// Receives the response to a request that waited for a peer.
  using Answered = std::function<void(const core::Outcome&)>;

  /// Returns what happens when the machine connects to a port.
  using Connect = std::function<core::ProbeResult(const core::ProbeTarget& target)>;
  using Check = std::function<model::CheckResult(const core::CheckTarget& target)>;

  Machine(Schedule& schedule, core::Settings settings, std::uint64_t seed, std::int64_t drift_ppm, Post post);
  Machine(const Machine&) = delete;
  Machine& operator=(const Machine&) = delete;

  /// Starts the process as a new boot, with the data on the disk.
  void start(DiskFate fate = DiskFate::newest);
  void kill();
  void pause() { paused_ = true; }
  void resume();
  /// Saves a snapshot every `period` from now on. If `period` is zero, it saves none.
  void save_every(Time period);
  void save() { disk_.save(*node_); }
  void expect_peers(std::size_t count);  ///< Tells the node that its list of peers has changed.

  bool alive() const { return node_ != nullptr; }
  bool answers() const { return alive() && !paused_; }
  bool ready() const { return answers() && node_->state() == core::NodeState::ready; }
  model::Origin origin() const { return settings_.origin; }
  SimClock& clock() { return clock_; }
  const Disk& disk() const { return disk_; }
  void set_disk_health(DiskHealth health) { disk_health_ = health; }
  /// Call it while the process is dead.
  void replace_disk(Disk image) { disk_ = std::move(image); }
  core::Node& node() { return *node_; }
  const core::Settings& settings() const { return settings_; }
  core::Now now() const { return clock_.read(schedule_.now()); }
  struct Happened {
    Time at;
    core::Change change;
  };
  /// What happened to instances in all boots, in order.
  const std::vector<Happened>& changes() const { return changes_; }

  /// Without this, all ports are silent.
  void connect_by(Connect connect) { connect_ = std::move(connect); }
  /// Without this, all checks time out.
  void check_by(Check check) { check_ = std::move(check); }
  /// Probes and checks of an address without a route fail at once. Without this, all addresses have one.
  void route_by(std::function<bool(const std::string& address)> has_route) { has_route_ = std::move(has_route); }

  /// Calls `follow` at the end of each step of the node. It may deliver further events.
  void follow_by(std::function<void(const core::Effects&)> follow) { follow_ = std::move(follow); }

  /// Delivers the event at once, or when a paused process continues.
  void deliver(core::Event event);
  /// Executes a command and returns the result. Returns nothing if the process does not respond now. A paused process
  /// executes the command when it continues.
  std::optional<core::Outcome> ask(core::Command command, core::CallerPtr caller = nullptr);
  /// Like ask(), but responds only when a peer has confirmed the write, or when the time limit for this is over. Does
  /// not call `answered` if the process does not respond.
  void ask_confirmed(core::Command command, Answered answered) {
    ask_and_wait(std::move(command), std::move(answered), true);
  }
  /// Use it for durable writes if the settings have `has_disk`.
  void ask_and_wait(core::Command command, Answered answered, bool confirm = false);

 private:
  core::Effects handle(core::Event event);
  void probe(const core::Probe& probe, std::uint64_t boot);
  void check(const core::CheckRun& run);
  void plan(core::Monotonic wake_up);
  void sync_later(const core::Save& entries, const model::VersionVector& known, std::uint64_t boot);
  void save_later(std::uint64_t boot);

  Schedule& schedule_;
  core::Settings settings_;
  std::uint64_t seed_;
  SimClock clock_;
  Post post_;
  Connect connect_;
  Check check_;
  std::function<void(const core::Effects&)> follow_;
  std::function<bool(const std::string&)> has_route_ = [](const std::string&) { return true; };
  Disk disk_;
  DiskHealth disk_health_ = DiskHealth::works;
  EffectsHash effects_hash_;
  Time save_period_{0};
  std::unique_ptr<core::Node> node_;
  std::deque<core::Event> waiting_;
  std::vector<Happened> changes_;
  std::map<core::RequestId, Answered> unanswered_;
  bool paused_ = false;
  bool timer_missed_ = false;
  std::uint64_t plan_ = 0;  ///< the number of the latest timer; earlier timers are ignored
  core::RequestId requests_ = 0;
};

}  // namespace muster::sim
