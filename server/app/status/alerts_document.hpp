#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "proto/peer/notices.hpp"
#include "server/api/v1/documents.hpp"
#include "server/app/attention/drained_hosts.hpp"
#include "server/app/attention/flapping_instances.hpp"
#include "server/app/events/notes.hpp"
#include "server/app/releases/avoided_instances.hpp"
#include "server/app/releases/split_document.hpp"
#include "server/app/status/peers_document.hpp"
#include "server/app/status/refusal_report.hpp"
#include "server/core/values/evidence.hpp"

namespace muster::app {

/// The data of GET /v1/alerts.
struct AlertFacts {
  ClusterFacts cluster;
  std::string not_ready;  ///< why this node is not ready; empty if it is
  std::vector<peer::Fault> own;
  std::map<model::Origin, std::vector<peer::Fault>> of_peers;
  std::size_t nodes_wanted = 1;
  std::size_t nodes_missing = 0;
  std::vector<std::string> missing_names;
  std::vector<std::string> services_down;            ///< with instances, but none that is UP
  std::vector<std::string> services_only_preserved;  ///< every instance that is UP is preserved
  std::vector<std::string> services_only_suspected;  ///< every instance that is UP is in `troubled.suspected`
  std::vector<api::v1::DisruptedService> disrupted;
  core::TroubledServices troubled;
  std::vector<std::string> services_empty;  ///< unless they are stopped
  std::vector<std::string> services_stopped;
  std::size_t preserved = 0;
  std::vector<FlappingInstance> flapping;
  std::vector<AvoidedInstance> avoided;
  std::vector<JudgedSplit> splits;
  std::vector<DrainedHost> drains;
  std::vector<RefusalAtNode> refusals;
  NoteFacts notes;
  bool may_lack = false;              ///< see core::Completeness
  std::vector<std::string> warnings;  ///< those of GET /v1/node
};

/// Returns the body of GET /v1/alerts: an entry for each reason for which a rule of deploy/monitoring/alerts.yml fires,
/// with its cause and its cure. The command and the console show these, so that all three agree.
std::string alerts_document(const AlertFacts& facts);

}  // namespace muster::app
