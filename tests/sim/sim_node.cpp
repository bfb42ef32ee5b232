#include "tests/sim/sim_node.hpp"

#include <algorithm>

#include "server/core/base/running_time.hpp"

namespace muster::sim {

void Oracle::after(SimNode&, const Step&) {}
void Oracle::poll(SimNode&, const Poll&) {}

void violated(const SimNode& node, std::string_view oracle, const std::string& what) {
  throw Violation(
      std::string(oracle) + ": " + what + "\n  node's clock: " + std::to_string(node.now().monotonic.count()) +
      " us, running: " + std::to_string(node.running().count()) + " us\nlast steps:\n" + node.trace().last_lines());
}

std::string to_string(const core::Key& key) {
  return key.service + '/' + key.id;
}

SimNode::SimNode(Schedule& schedule, Random random, SimNodeOptions options)
    : schedule_(schedule),
      random_(random),
      clock_(options.drift_ppm),
      settings_(options.settings),
      wake_up_late_max_(options.wake_up_late_max),
      core_(std::make_unique<core::Node>(settings_, clock_.read(schedule.now()), random_.next())) {
  // The daemon also sets a timer for the first wake-up.
  schedule_.after(0us, [this, plan = plan_] { on_timer(plan); });
}

core::Monotonic SimNode::running() const {
  core::Monotonic paused = paused_;
  if (stopped_ && !suspended_) paused += clock_.monotonic(schedule_.now()) - clock_.monotonic(stopped_since_);
  return clock_.monotonic(suspended_ ? stopped_since_ : schedule_.now()) - paused;
}

void SimNode::receive(core::CallerPtr caller, core::Command command, ReplyTo reply_to) {
  waiting_.push_back(Waiting{std::move(caller), std::move(command), std::move(reply_to)});
  if (!stopped_) serve_waiting();
}

std::size_t SimNode::stops_since(core::Monotonic running) const {
  return static_cast<std::size_t>(stops_.end() - std::lower_bound(stops_.begin(), stops_.end(), running));
}

core::Monotonic SimNode::short_stops_since(core::Monotonic running) const {
  core::Monotonic sum{0};
  for (const auto& [began, length] : short_stops_)
    if (began >= running) sum += length;
  return sum;
}

bool SimNode::renewal_waits(const core::Key& key) const {
  if (last_stop_ <= wake_up_gap_max) return false;
  return std::any_of(waiting_.begin(), waiting_.end(), [&key](const Waiting& item) {
    if (const auto* renew = std::get_if<core::Renew>(&item.command)) return renew->key == key;
    if (const auto* registration = std::get_if<core::Register>(&item.command)) return registration->key == key;
    return false;
  });
}

void SimNode::pause() {
  stops_.push_back(running());
  stopped_ = true;
  stopped_since_ = schedule_.now();
}

void SimNode::suspend() {
  pause();
  suspended_ = true;
}

void SimNode::resume() {
  last_stop_ = suspended_ ? Time{0} : schedule_.now() - stopped_since_;
  const core::Monotonic late = now().monotonic - wake_up_;
  const bool is_long = !suspended_ && late >= core::RunningTime::pause_min;
  const bool is_stutter = late < core::RunningTime::stutter_max && clock_.monotonic(stopped_since_) < stutter_until_;
  if (is_long) stutter_until_ = now().monotonic + core::RunningTime::stutter_gap;
  if (suspended_)
    clock_.add_suspended(schedule_.now() - stopped_since_);
  else if (!is_long || is_stutter)
    short_stops_.emplace_back(stops_.back(), last_stop_);
  else
    paused_ += clock_.monotonic(schedule_.now()) - clock_.monotonic(stopped_since_);
  stopped_ = suspended_ = false;
  // After a pause, the event loop may run the timer first, or read the sockets first.
  const bool timer_first = timer_missed_ && random_.permille(500);
  const bool timer_later = timer_missed_ && !timer_first;
  timer_missed_ = false;
  if (timer_first) step(core::Timer{}, {});
  serve_waiting();
  if (timer_later) step(core::Timer{}, {});
}

void SimNode::serve_waiting() {
  while (!waiting_.empty()) {
    Waiting item = std::move(waiting_.front());
    waiting_.pop_front();
    step(core::Request{next_id_++, std::move(item.caller), std::move(item.command)}, item.reply_to);
  }
}

void SimNode::step(const core::Event& event, const ReplyTo& reply_to) {
  const core::Now now = this->now();
  const core::Effects effects = core_->handle(event, now);
  ++steps_;
  trace_.add(event, now, effects);
  check_effects(event, now, effects);
  plan_wake_up(effects.wake_up);
  const Step step{event, now, running(), effects};
  for (const auto& oracle : oracles_) oracle->after(*this, step);
  if (reply_to) reply_to(effects.replies.front().outcome);
}

void SimNode::check_effects(const core::Event& event, core::Now now, const core::Effects& effects) {
  const auto* request = std::get_if<core::Request>(&event);
  const std::size_t replies = request != nullptr ? 1 : 0;
  if (effects.replies.size() != replies)
    violated(*this, "effects", "a request must have exactly one reply, and a timer none");
  if (request != nullptr && effects.replies.front().id != request->id)
    violated(*this, "effects", "the reply carries the id of another request");
  if (request == nullptr && effects.wake_up <= now.monotonic)
    violated(*this, "effects", "after a wake-up the next one is not in the future");
}

void SimNode::plan_wake_up(core::Monotonic when) {
  if (planned_ && wake_up_ == when) return;
  planned_ = true;
  wake_up_ = when;
  const Time late{random_.between(0, wake_up_late_max_.count())};
  schedule_.at(clock_.when(when) + late, [this, plan = ++plan_] { on_timer(plan); });
}

void SimNode::on_timer(std::uint64_t plan) {
  if (plan != plan_) return;
  planned_ = false;
  // A timer may come due while the machine is suspended. The node then gets it after resume(), perhaps earlier than it
  // asked for.
  if (stopped_)
    timer_missed_ = true;
  else
    step(core::Timer{}, {});
}

void SimNode::poll() {
  if (stopped_) return;
  const Snapshot& snapshot = snapshots_.look(*core_);
  const Poll poll{now(), snapshot, snapshots_.changed()};
  for (const auto& oracle : oracles_) oracle->poll(*this, poll);
}

}  // namespace muster::sim
