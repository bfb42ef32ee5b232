#pragma once

#include <map>
#include <string>
#include <vector>

#include "tests/sim/cluster/healing/writers/fleet.hpp"

namespace muster::sim::healing {

/// Draws what deployments and operators do. There are few ids, addresses and ports, so they are shared and reused.
class Workload {
 public:
  static inline const std::vector<std::string> hosts{"10.0.1.1", "10.0.1.2", "10.0.1.3", "10.0.1.4"};
  static inline const std::map<std::string, std::string> teams{
      {"shop", "register:shop* operate:shop*"},
      {"media", "register:blog operate:blog register:wiki operate:wiki"},
      {"stranger", "register:stranger operate:stranger"}};

  Workload(Site& site, const Model& model, Fleet& fleet);

  void add_instance() { fleet_.start(draw_instance()); }
  /// Begins one procedure, whose last step begins within `time_left`.
  void act(Time time_left);
  void patch_often() { fleet_.patch_often(pick(/*registered=*/true)); }

 private:
  bool has_teams() const { return !site_.apis().roles_by_token.empty(); }
  Instance draw_instance();
  Instance at_ingress(Instance instance);
  /// One of the instances so far. It is as asked for, if there is such a one.
  Instance pick(bool registered);
  Part draw_part(const Instance& instance);
  void end_something();
  void restart(Instance instance, Time absence);
  void maintain(const Instance& instance, Time length);

  Site& site_;
  Random& random_;
  const Model& model_;
  Fleet& fleet_;
  std::vector<std::pair<Api, Proof>> kinds_;
  /// Whether operators take an instance out through its own API, or with a drain that has no owner.
  const bool uses_own_apis_;
};

}  // namespace muster::sim::healing
