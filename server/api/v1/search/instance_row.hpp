#pragma once

#include <string>
#include <vector>

#include "server/api/v1/search/instance_search.hpp"
#include "server/core/cluster/node_names.hpp"

namespace muster::api::v1 {

/// Returns an element of GET /v1/instances: the instance, and why it is in its state. A long one is shortened, but
/// keeps the metadata that has the `words` of the search.
std::string instance_row(const FoundInstance& found, const core::NodeNames& nodes,
                         const std::vector<std::string>& words);

}  // namespace muster::api::v1
