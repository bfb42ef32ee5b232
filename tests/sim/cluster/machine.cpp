#include "tests/sim/cluster/machine.hpp"

#include <utility>

namespace muster::sim {

Machine::Machine(Schedule& schedule, core::Settings settings, std::uint64_t seed, std::int64_t drift_ppm, Post post)
    : schedule_(schedule), settings_(std::move(settings)), seed_(seed), clock_(drift_ppm), post_(std::move(post)) {}

void Machine::start(DiskFate fate) {
  ++settings_.origin.boot;
  paused_ = timer_missed_ = false;
  waiting_.clear();
  unanswered_.clear();
  disk_.suffer(fate);
  disk_.prepare(settings_, schedule_.now(), now().wall_ms);
  node_ = std::make_unique<core::Node>(settings_, now(), ++seed_);
  disk_.load(*node_);
  handle(core::Timer{});
  save_later(settings_.origin.boot);
}

void Machine::kill() {
  node_.reset();
  waiting_.clear();
  unanswered_.clear();
  ++plan_;
}

void Machine::save_every(Time period) {
  save_period_ = period;
  save_later(settings_.origin.boot);
}

void Machine::save_later(std::uint64_t boot) {
  if (save_period_ == Time{0}) return;
  schedule_.after(save_period_, [this, boot] {
    if (!alive() || settings_.origin.boot != boot) return;
    if (!paused_ && disk_health_ == DiskHealth::works) save();
    save_later(boot);
  });
}

void Machine::expect_peers(std::size_t count) {
  settings_.peers = count;
  if (alive()) node_->reconfigure(settings_);
}

void Machine::resume() {
  paused_ = false;
  if (!alive()) return;
  if (std::exchange(timer_missed_, false)) handle(core::Timer{});
  while (!waiting_.empty() && answers()) {
    core::Event event = std::move(waiting_.front());
    waiting_.pop_front();
    handle(std::move(event));
  }
}

void Machine::deliver(core::Event event) {
  if (!alive()) return;
  if (paused_)
    waiting_.push_back(std::move(event));
  else
    handle(std::move(event));
}

std::optional<core::Outcome> Machine::ask(core::Command command, core::CallerPtr caller) {
  core::Request request{++requests_, std::move(caller), std::move(command)};
  if (!answers()) {
    deliver(std::move(request));
    return std::nullopt;
  }
  core::Effects effects = handle(std::move(request));
  return std::move(effects.replies.front().outcome);
}

void Machine::sync_later(const core::Save& entries, const model::VersionVector& known, std::uint64_t boot) {
  schedule_.after(disk_health_ == DiskHealth::hangs ? 100ms : 5ms, [this, entries, known, boot] {
    if (!alive() || settings_.origin.boot != boot) return;
    if (disk_health_ == DiskHealth::hangs) return sync_later(entries, known, boot);
    if (disk_health_ == DiskHealth::fails) return deliver(core::DiskReport::not_saved);
    disk_.put(*entries, known);
    deliver(core::DiskReport::saved);
  });
}

void Machine::ask_and_wait(core::Command command, Answered answered, bool confirm) {
  const core::RequestId id = ++requests_;
  if (alive()) unanswered_[id] = std::move(answered);
  deliver(core::Request{id, nullptr, std::move(command), confirm});
}

core::Effects Machine::handle(core::Event event) {
  core::Effects effects = node_->handle(std::move(event), now());
  effects_hash_.add(effects);
  disk_.follow(*node_, schedule_.now(), now().wall_ms);
  for (const core::Change& change : effects.changes) changes_.push_back({schedule_.now(), change});
  plan(effects.wake_up);
  for (core::Outgoing& message : std::exchange(effects.messages, {})) post_(*this, std::move(message));
  for (const core::Probe& each : effects.probes) probe(each, settings_.origin.boot);
  for (const core::CheckRun& each : effects.checks) check(each);
  if (effects.save) sync_later(effects.save, node_->known(), settings_.origin.boot);
  for (const core::Reply& reply : effects.replies) {
    const auto waits = unanswered_.find(reply.id);
    if (waits == unanswered_.end()) continue;
    const Answered answered = std::move(waits->second);
    unanswered_.erase(waits);
    answered(reply.outcome);
  }
  if (follow_) follow_(effects);
  return effects;
}

/// Connects as the prober of the daemon does.
void Machine::probe(const core::Probe& probe, std::uint64_t boot) {
  core::ProbeResult result = connect_ ? connect_(probe.target) : core::ProbeResult::unknown;
  if (probe.target.is_host() && result == core::ProbeResult::refused) result = core::ProbeResult::connected;
  const Time delay = result == core::ProbeResult::unknown && has_route_(probe.target.address) ? 500ms : 1ms;
  schedule_.after(delay, [this, id = probe.id, boot, result] {
    if (settings_.origin.boot == boot) deliver(core::Probed{id, result});
  });
}

void Machine::check(const core::CheckRun& run) {
  const model::CheckResult result = check_ ? check_(run.target) : model::CheckResult{model::CheckOutcome::timed_out};
  const Time timeout = has_route_(run.target.address) ? std::chrono::seconds(run.target.check.timeout_s) : 1ms;
  schedule_.after(result.is_silence() ? timeout : 1ms, [this, id = run.id, result, boot = settings_.origin.boot] {
    if (settings_.origin.boot == boot) deliver(core::Checked{id, result});
  });
}

void Machine::plan(core::Monotonic wake_up) {
  const std::uint64_t plan = ++plan_;
  schedule_.at(clock_.when(wake_up), [this, plan] {
    if (plan != plan_ || !alive()) return;
    if (paused_)
      timer_missed_ = true;
    else
      handle(core::Timer{});
  });
}

}  // namespace muster::sim
