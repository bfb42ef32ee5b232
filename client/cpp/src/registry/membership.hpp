#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "client/cpp/src/registry/environment.hpp"
#include "client/cpp/src/registry/instances.hpp"

namespace muster::registry {

/// An instance that responses lack for no known reason.
struct Loss {
  std::shared_ptr<const Listed> instance;
  Duration lasted{0};
};

/// Which instances are in the list of a service. A node that has lost its data sends an empty list, so each response is
/// checked before it replaces the list. "Preserving instances" in docs/client-contract.md has the rules.
class Membership {
 public:
  Membership() = default;
  /// `outdated`: the list is an old one from disk.
  Membership(Instances known, std::map<std::string, Loss> unexplained, bool outdated);

  /// Returns whether a response lacks so many instances that the client asks why.
  bool suspicious(const Instances& response) const;

  /// Returns the known instances that the response lacks.
  Instances lost(const Instances& response) const;

  /// Drops instances that were removed on purpose.
  void forget(const std::vector<std::string>& gone);

  /// Replaces the list with the response. With `preserve`, instances that the response lacks stay in the list until
  /// their time is over. Without it they leave the list, but still count as unexplained, so that small losses add up.
  /// `step` is the time since the last response. `preserve_time` 0 means the lease duration of each instance.
  void accept(const Instances& response, bool preserve, Duration step, Duration preserve_time);

  const Instances& known() const { return known_; }
  /// Returns the ids that stay in the list although the last response lacked them. Sorted.
  std::vector<std::string> preserved() const;

 private:
  Instances known_;
  std::map<std::string, Loss> unexplained_;
  bool preserving_ = false;  ///< Whether the unexplained instances are in the list.
  bool outdated_ = false;
};

/// Returns whether an instance with this latest event was removed on purpose.
bool is_on_purpose(std::string_view cause);

/// Returns whether two lists have the same instances with the same fields.
bool same_instances(const Instances& a, const Instances& b);

}  // namespace muster::registry
