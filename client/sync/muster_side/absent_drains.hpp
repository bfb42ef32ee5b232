#pragma once

#include <string>
#include <vector>

#include "client/sync/entry.hpp"
#include "client/sync/muster_side/connection.hpp"

namespace muster::sync {

/// Asks for the drains that muster keeps for the link's copies of pods that are not registered now. Each entry has the
/// service, the id and the last metadata. A failed request gives none.
std::vector<Entry> read_absent_drains(Connection& connection, const std::string& link);

}  // namespace muster::sync
