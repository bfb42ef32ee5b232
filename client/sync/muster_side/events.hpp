#pragma once

#include <optional>
#include <string>

#include "client/sync/compare/state.hpp"

namespace muster::sync {

/// The data of an event of `GET /v1/watch`.
struct MusterEvent {
  std::string service = {};
  std::string id = {};      ///< Of a change.
  Items items = {};         ///< A list, or the instance of a change unless it was removed.
  bool cancelled = false;   ///< The cause of a change.
  bool complete = false;    ///< Of `synced`.
  bool doubtful = false;    ///< Of a list: the node may lack instances that still run.
  unsigned interval_s = 0;  ///< The shortest renewal interval of the link's copies among the items, or 0.
};

/// Returns nothing if the data is not a JSON object.
std::optional<MusterEvent> read_event(const std::string& data, const std::string& link);

}  // namespace muster::sync
