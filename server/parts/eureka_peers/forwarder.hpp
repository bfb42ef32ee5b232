#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "server/api/common/registry.hpp"
#include "server/parts/eureka_peers/backlog.hpp"
#include "server/parts/eureka_peers/shared_ids.hpp"

namespace muster::parts::eureka_peers {

/// Decides what Java servers are told. That is what clients ask of this node, through any API, and what this node's own
/// rules decide. It is never what came from a gateway or another node, so nothing echoes. Evictions are not told: Java
/// evicts by itself.
///
/// Java expects one heartbeat per interval from each instance. Fewer stop its evictions, and more hide failures. Native
/// clients renew at any pace. So their home node sends one heartbeat per interval, while their lease is ok. Every node
/// keeps time for all of them, since the home can move.
class Forwarder final : private api::Follower, private api::CommandFollower {
 public:
  using Tell = std::function<void(const core::Key& key, const News& news)>;

  /// `registry` must outlive this object. `told` gets what gateways have changed.
  Forwarder(api::Registry& registry, model::Origin self, Tell tell, Tell told);
  void set_interval(core::Monotonic interval) { interval_ = interval; }
  const SharedIds& shared_ids() const { return shared_ids_; }

 private:
  void on_executed(const core::Caller& caller, const core::Command& command, const core::Outcome& outcome) override;
  void on_changes(const std::vector<core::Change>& changes) override;
  void on_time() override;
  void tell_override_of_namesakes(const core::Key& key);
  void on_registration(const core::Key& key, core::Result result);
  void on_gateway_command(const core::Command& command, core::Result result);
  void on_gateway_registration(const core::Register& command, core::Result result);
  News heartbeat_of(const core::Record& record) const;
  void on_heartbeat(const core::Key& key, core::Result result);
  bool is_native(const core::Record& record);
  bool is_kept_here(const core::InstanceState& state) const;
  bool& pace(const core::Key& key, core::Monotonic first_after);

  api::Registry& registry_;
  const model::Origin self_;
  const Tell tell_;
  const Tell told_;
  core::Monotonic interval_{std::chrono::seconds(30)};
  using Paced = std::map<core::Key, bool>;  ///< whether a heartbeat has been sent in this interval
  Paced paced_;
  SharedIds shared_ids_{registry_.core()};
  std::deque<std::pair<core::Monotonic, Paced::iterator>> due_;
  model::PayloadView payload_;  ///< keeps its memory
  const std::unique_ptr<api::Subscription> subscription_;
};

}  // namespace muster::parts::eureka_peers
