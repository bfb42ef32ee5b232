#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "server/api/common/registry.hpp"

namespace muster::api::eureka {

/// Finds the instances that *rest*: they are UP, but Eureka's readers see them as OUT_OF_SERVICE. The weight 0 stops
/// the calls to an instance, and Eureka's callers know no weights. So an instance with that weight rests while another
/// one of its service is UP and has weight, under each of its VIP addresses. It gets no override, which its own client
/// could take over. Lives on the loop.
class Resting final : Follower {
 public:
  explicit Resting(Registry& registry) : registry_(registry), following_(registry.subscribe(*this, nullptr)) {}
  Resting(const Resting&) = delete;
  Resting& operator=(const Resting&) = delete;

  /// Brings keys() up to date. Call it before a view is taken: it drops the views of instances that have begun or
  /// ceased to rest without a change of their own.
  void update();
  /// Any change in a service may decide whether its instances of weight 0 rest. So this adds them to a delta that has
  /// such a change. Call update() first.
  core::DeltaViewPtr with_affected(core::DeltaViewPtr delta) const;
  /// Null if there are none.
  const std::shared_ptr<const std::set<core::Key>>& keys() const { return keys_; }

 private:
  struct Service {
    std::set<std::string> weightless;  ///< ids
    std::set<std::string> resting;     ///< some of them
    bool is_new = true;                ///< nothing of it was encoded yet
  };

  void on_changes(const std::vector<core::Change>& changes) override;
  void on_time() override {}
  void note(const core::Entry& entry);
  std::set<std::string> resting_of(const std::string& name, const Service& service) const;

  Registry& registry_;
  bool has_looked_ = false;  ///< at the instances from before the start, which came without changes
  std::map<std::string, Service> services_;
  std::set<std::string> changed_;
  bool keys_are_old_ = false;
  std::shared_ptr<const std::set<core::Key>> keys_;
  const std::unique_ptr<Subscription> following_;
};

}  // namespace muster::api::eureka
