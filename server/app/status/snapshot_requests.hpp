#pragma once

#include <functional>
#include <optional>

#include "server/api/common/background.hpp"
#include "server/api/v1/documents.hpp"
#include "server/app/events/audit.hpp"
#include "server/app/status/node_status.hpp"

namespace muster::app {

/// Serves GET /v1/snapshot. A helper thread encodes the registry in memory, so a backup needs no disk. Call it on the
/// registry loop.
class SnapshotRequests {
 public:
  /// The references must outlive this object.
  SnapshotRequests(const NodeStatus& status, RegistryLoop& registry, api::Background& background,
                   std::optional<Audit>& audit)
      : status_(status), registry_(registry), background_(background), audit_(audit) {}

  /// A node that is not ready refuses: its snapshot could replace a good backup by an empty one.
  void encode(const core::Caller& caller, const api::v1::SnapshotDone& done);

 private:
  const NodeStatus& status_;
  RegistryLoop& registry_;
  api::Background& background_;
  std::optional<Audit>& audit_;
};

}  // namespace muster::app
