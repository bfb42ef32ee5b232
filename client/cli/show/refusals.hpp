#pragma once

#include <string>
#include <vector>

#include "client/cli/document.hpp"

// Registrations that a node has refused because of a setting: see `refused_registrations` in GET /v1/alerts.
namespace muster::cli {

/// Describes the newest of the refusals with its cure, and counts the others. Empty if there are none.
std::string refusals_text(const std::vector<Document>& refusals);

}  // namespace muster::cli
