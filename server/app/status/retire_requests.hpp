#pragma once

#include <optional>
#include <string>

#include "server/api/v1/documents.hpp"
#include "server/app/status/alerts.hpp"

namespace muster::app {

/// Executes PUT /v1/retired/..., with which an operator ends the alerts about a service or node that is gone for good.
/// Call it on the registry loop.
class RetireRequests {
 public:
  /// The references must outlive this object.
  RetireRequests(const NodeStatus& status, Alerts& alerts, const Retirements& retirements, const RegistryLoop& registry,
                 const EventLog& events, Log& log)
      : status_(status), alerts_(alerts), retirements_(retirements), registry_(registry), events_(events), log_(log) {}

  api::v1::Retired retire(peer::RetiredKind kind, std::string name, const core::Caller& caller);

 private:
  std::optional<api::Problem> refusal_to_retire_service(const std::string& name) const;
  std::optional<api::Problem> refusal_to_retire_node(const ClusterFacts& facts, const std::string& address) const;

  const NodeStatus& status_;
  Alerts& alerts_;
  const Retirements& retirements_;
  const RegistryLoop& registry_;
  const EventLog& events_;
  Log& log_;
};

}  // namespace muster::app
