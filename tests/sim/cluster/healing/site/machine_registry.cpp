#include "tests/sim/cluster/healing/site/machine_registry.hpp"

#include <utility>

namespace muster::sim::healing {

struct MachineRegistry::Subscriber final : api::Subscription {
  Subscriber(MachineRegistry& owner, api::Follower& of_changes, api::CommandFollower* of_commands)
      : registry(owner), follower(of_changes), commands(of_commands) {
    registry.subscribers_.push_back(this);
  }
  ~Subscriber() override {
    ++*last_timer;
    std::erase(registry.subscribers_, this);
  }

  void wake_at(core::Monotonic time) override {
    const std::uint64_t timer = ++*last_timer;
    if (time == core::Monotonic::max()) return;
    const Time due = registry.machine_.clock().when(std::max(time, registry.monotonic() + 50us));
    registry.after(due - registry.schedule_.now(), [this, timer, last = last_timer] {
      if (timer == *last) follower.on_time();
    });
  }

  MachineRegistry& registry;
  api::Follower& follower;
  api::CommandFollower* commands;
  std::shared_ptr<std::uint64_t> last_timer = std::make_shared<std::uint64_t>();
};

MachineRegistry::MachineRegistry(Machine& machine, Schedule& schedule)
    : machine_(machine), node_(machine.node()), schedule_(schedule) {
  machine_.follow_by([this](const core::Effects& effects) { apply(effects); });
}

void MachineRegistry::stop() {
  *runs_ = false;
  machine_.follow_by(nullptr);
  open_.clear();
}

void MachineRegistry::after(Time delay, std::function<void()> action) {
  schedule_.after(delay, [this, runs = runs_, due = std::move(action)] {
    if (*runs) machine_.answers() ? due() : after(200ms, due);
  });
}

bool MachineRegistry::run(std::function<void()> job, std::function<void()> done) {
  after(5ms, [first = std::move(job), second = std::move(done)] { first(), second(); });
  return true;
}

void MachineRegistry::execute(core::CallerPtr caller, core::Command command, bool confirm,
                              std::function<void(core::Outcome)> done) {
  if (!*runs_) return;
  open_.emplace(++last_id_, OpenRequest{caller, command, std::move(done)});
  machine_.deliver(core::Request{last_id_, std::move(caller), std::move(command), confirm});
}

std::unique_ptr<api::Subscription> MachineRegistry::subscribe(api::Follower& follower, api::CommandFollower* commands) {
  return std::make_unique<Subscriber>(*this, follower, commands);
}

void MachineRegistry::apply(const core::Effects& effects) {
  if (!effects.changes.empty())
    for (const Subscriber* each : subscribers_) each->follower.on_changes(effects.changes);
  if (effects.durable_result && open_.contains(last_id_))
    report(open_.at(last_id_), {.result = *effects.durable_result});
  for (const core::Reply& reply : effects.replies) {
    const auto request = open_.extract(reply.id);
    report(request.mapped(), reply.outcome);
    request.mapped().done(reply.outcome);
  }
}

void MachineRegistry::report(OpenRequest& request, const core::Outcome& outcome) {
  const core::CallerPtr caller = std::exchange(request.caller, nullptr);
  for (const Subscriber* each : subscribers_)
    if (caller && each->commands != nullptr) each->commands->on_executed(*caller, request.command, outcome);
}

}  // namespace muster::sim::healing
