#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "server/api/common/registry.hpp"
#include "server/api/http/service_filter.hpp"
#include "server/app/releases/avoided_instances.hpp"
#include "server/app/releases/split_document.hpp"
#include "server/parts/interface/reporter.hpp"

namespace muster::app {

/// Takes the reports of callers, and tells operators what they show. It is also the guard, which takes a failing
/// version back. Call every member on the registry loop.
class ReleaseWatch final : public parts::Reporter {
 public:
  /// Asks all nodes how many clients watch a service. It calls `done` before or after it returns, or never.
  using CountWatchers = std::function<void(const std::string& service, std::function<void(std::uint64_t)> done)>;

  /// `node_without_splits` is as in api::v1::ReleaseActions. The reference must outlive this object.
  ReleaseWatch(api::Registry& registry, CountWatchers count_watchers, std::function<std::string()> node_without_splits)
      : registry_(registry),
        count_watchers_(std::move(count_watchers)),
        node_without_splits_(std::move(node_without_splits)) {}

  /// All nodes get all reports, so only the one that a client has sent it to acts on it.
  void take(const model::CallerReport& report, bool is_from_peer);
  /// Call it once a second.
  void review();

  std::vector<AvoidedInstance> avoided(const api::ServiceFilter& readable) const;
  /// Ordered by service.
  std::vector<JudgedSplit> splits(const api::ServiceFilter& readable) const;
  /// Empty if the service has no split.
  std::string split_document(const std::string& service) const;
  std::vector<parts::Metric> metrics() const override;
  std::vector<std::string> warnings() const override;

 private:
  struct Calls {
    core::Version split;  ///< they are of this one
    std::vector<PortionCalls> by_portion;
  };

  std::optional<JudgedSplit> judged(const std::string& service) const;
  void count_calls(const std::string& caller, const model::ServiceReport& report);
  void guard(const std::string& service);

  api::Registry& registry_;
  CountWatchers count_watchers_;
  std::function<std::string()> node_without_splits_;
  AvoidedInstances avoided_;
  std::size_t witnesses_ = 0;                   ///< the callers of all judges
  mutable std::map<std::string, Calls> calls_;  ///< by service; judged() adds and renews them
};

}  // namespace muster::app
