#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "client/sync/compare/state.hpp"
#include "proto/model/limits.hpp"

namespace muster::sync {

/// The data of an event of `GET /v1/watch`.
struct MusterEvent {
  std::string service = {};
  std::string id = {};      ///< Of a change.
  Items items = {};         ///< A list, or the instance of a change unless it was removed.
  bool cancelled = false;   ///< The cause of a change.
  bool complete = false;    ///< Of `synced`.
  bool isolated = false;    ///< Of `synced`.
  bool doubtful = false;    ///< Of a list: the node may lack instances that still run.
  unsigned interval_s = 0;  ///< The shortest renewal interval of the link's copies among the items, or 0.
};

/// Returns nothing if the data is not a JSON object. An empty `link` stands for a cluster that is the source of
/// imports: its instances are read in the form that their copies need.
std::optional<MusterEvent> read_event(const std::string& data, const std::string& link);

/// The settings of a node that concern a link, at first with their defaults.
struct NodeSettings {
  model::InstanceLimits limits = {};
  std::string nacos_namespace = "public";
  std::string nacos_group = "DEFAULT_GROUP";
};

/// Reads a response to `GET /v1/node`.
NodeSettings read_node_settings(const std::string& body);

/// Pairs of a service and `HOST:PORT`.
using Removals = std::vector<std::pair<std::string, std::string>>;

/// Returns the removals in a response to `GET /v1/events`. An event has no port, so it counts only if its id ends with
/// one, as the default ids of muster, Nacos and Spring do.
Removals read_removals(const std::string& body);

}  // namespace muster::sync
