#pragma once

#include <string>
#include <vector>

#include "server/app/attention/drained_hosts.hpp"
#include "server/app/attention/flapping_instances.hpp"
#include "server/app/registry/registry_loop.hpp"
#include "server/parts/interface/reporter.hpp"

namespace muster::app {

/// Reports the problems that no status shows: instances that flap, and drains that are forgotten. Call every member on
/// the registry loop.
class Attention final : public parts::Reporter {
 public:
  /// The references must outlive this object. Drop the searches of `history` before this object ends.
  Attention(const RegistryLoop& registry, EventHistory& history)
      : registry_(registry), history_(history), flapping_(history.flapping()) {}

  /// Call it once a second. It ends the series that have become quiet, and looks up the versions of the others.
  void review();

  /// The most urgent come first.
  std::vector<FlappingInstance> flapping(const api::ServiceFilter& readable) const;
  /// Ordered by name.
  std::vector<api::v1::FlappingService> flapping_services() const;
  /// Sets Loss::is_version_replaced, so that nobody is advised to roll back what has been rolled back.
  void mark_replaced_versions(std::vector<Loss>& losses) const;
  std::vector<DrainedHost> drains(const api::ServiceFilter& readable) const;
  std::vector<parts::Metric> metrics() const override;

  /// A node that was away, or has lost its events, learns from its peers what it has missed.
  std::vector<peer::FlappingNotice> notices() const;
  void adopt(const std::vector<peer::FlappingNotice>& notices);

 private:
  void look_up_versions(const std::string& service, const FailureSeries& series);

  const RegistryLoop& registry_;
  EventHistory& history_;
  Flapping& flapping_;
};

}  // namespace muster::app
