#pragma once

#include <map>
#include <memory>
#include <vector>

#include "server/api/common/background.hpp"
#include "server/api/common/registry.hpp"
#include "tests/sim/cluster/machine.hpp"

namespace muster::sim::healing {

/// What the APIs need of the daemon, for one boot of a simulated machine: its registry, timers and background thread.
class MachineRegistry final : public api::Registry, public api::Background {
 public:
  MachineRegistry(Machine& machine, Schedule& schedule);
  ~MachineRegistry() override { stop(); }

  /// From now on no command is executed, and no timer fires.
  void stop();
  /// Runs the action on the node's loop: later if the process is paused, and never if it has ended.
  void after(Time delay, std::function<void()> action);

  bool run(std::function<void()> job, std::function<void()> done) override;
  void execute(core::CallerPtr caller, core::Command command, bool confirm,
               std::function<void(core::Outcome)> done) override;
  std::unique_ptr<api::Subscription> subscribe(api::Follower& follower, api::CommandFollower* commands) override;
  void notice(core::Reader reader) override { machine_.deliver(reader); }

  bool ready() const override { return node_.state() == core::NodeState::ready; }
  core::ServiceViewPtr service(std::string_view name) const override { return node_.service(name); }
  core::RegistryViewPtr registry() override { return node_.registry(); }
  core::ServicesViewPtr services() override { return node_.services(); }
  core::DeltaViewPtr delta() override { return node_.delta(); }
  std::vector<core::ServiceViewPtr> services_of_vip(std::string_view name, bool secure) override {
    return node_.services_of_vip(name, secure);
  }
  core::SelfPreservationView self_preservation() const override { return node_.self_preservation(machine_.now()); }
  std::vector<core::OrphanedOverride> orphaned_overrides() const override { return node_.orphaned_overrides(); }
  void drop_views() override { node_.drop_views(); }
  void drop_views_of(const core::Key& key) override { node_.drop_views_of(key); }
  const core::Node& core() const override { return node_; }
  core::Monotonic monotonic() const override { return machine_.now().monotonic; }
  core::WallMs wall_ms() const override { return machine_.now().wall_ms; }

 private:
  struct Subscriber;
  struct OpenRequest {
    core::CallerPtr caller;  ///< null once the followers know of the command
    core::Command command;
    std::function<void(core::Outcome)> done;
  };

  void apply(const core::Effects& effects);
  void report(OpenRequest& request, const core::Outcome& outcome);

  Machine& machine_;
  core::Node& node_;
  Schedule& schedule_;
  std::shared_ptr<bool> runs_ = std::make_shared<bool>(true);
  std::vector<Subscriber*> subscribers_;
  std::map<core::RequestId, OpenRequest> open_;
  core::RequestId last_id_ = 0;
};

}  // namespace muster::sim::healing
