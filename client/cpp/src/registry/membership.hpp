#pragma once

#include <map>
#include <string>
#include <vector>

#include "client/cpp/src/registry/environment.hpp"
#include "client/cpp/src/registry/instances.hpp"

namespace muster::registry {

/// The cause of the latest event of each instance, by id.
using Causes = std::map<std::string, std::string>;

/// Which instances are in the list of a service. A node that has lost its data sends an empty list, so each response is
/// checked before it replaces the list. "Preserving instances" in docs/client-contract.md has the rules.
class Membership {
 public:
  Membership() = default;
  /// `outdated`: the list is an old one from disk.
  Membership(Instances known, std::map<std::string, Duration> preserved, bool outdated);

  /// Returns whether a response looks like that of a node that has lost its data.
  bool suspicious(const Instances& response) const;

  /// Drops the instances that the response lacks, if the causes explain that.
  void forget(const Causes& causes, const Instances& response);

  /// Replaces the list with the response. If that is suspicious, the instances that it lacks stay until their time is
  /// over. `step` is the time since the last response. `preserve_time` 0 means the lease duration of each instance.
  void accept(const Instances& response, Duration step, Duration preserve_time);

  const Instances& known() const { return known_; }
  /// Returns the ids that stay in the list although the last response lacked them. Sorted.
  std::vector<std::string> preserved() const;

 private:
  Instances known_;
  std::map<std::string, Duration> preserved_;  ///< The known instances that responses lack, and for how long.
  bool outdated_ = false;
};

/// Returns whether two lists have the same instances with the same fields.
bool same_instances(const Instances& a, const Instances& b);

}  // namespace muster::registry
