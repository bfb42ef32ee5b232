#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "server/api/common/registry.hpp"

namespace muster::api {

/// Executes the corrections of core/merge that need to know how an API names its instances, or what a token may do.
/// The core cannot make those during a merge, so they follow it as commands.
class Corrector final : Follower {
 public:
  using Commands = std::vector<core::Command>;
  struct Rule {
    /// Gets each change, and without a cause, each instance that was restored. Returns whether it may need correcting.
    std::function<bool(const core::Entry&, std::optional<core::Cause>)> selects;
    /// Gets such an instance soon afterwards, if it is live.
    std::function<Commands(const core::Entry&)> correct = {};
    /// Runs each second, to find what needs a correction although the core has reported no change.
    std::function<Commands()> review = {};
    bool needs_whole_registry = false;  ///< it waits until the node is ready
  };

  /// `registry` must outlive this object.
  Corrector(Registry& registry, Rule rule);

 private:
  void on_changes(const std::vector<core::Change>& changes) override;
  void on_time() override;

  Registry& registry_;
  const Rule rule_;
  std::set<core::Key> selected_;
  const std::unique_ptr<Subscription> subscription_;
};

inline bool selects_checked(const core::Entry& entry, std::optional<core::Cause> /*cause*/) {
  return entry.record.registration && core::is_checked(entry.record);
}

}  // namespace muster::api
