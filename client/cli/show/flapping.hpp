#pragma once

#include <string>

#include "client/cli/document.hpp"

// Instances that fail again and again. The nodes decide which do: see `flapping` in GET /v1/alerts.
namespace muster::cli {

/// `3.1.0 → 3.2.0; crashing since 02:14:07, 13 times, last 40s ago`.
std::string flapping_text(const Document& flapping);

/// Names the service's worst instance among `all`, and says how it flaps. Empty if none does.
std::string flapping_of_service(const Document& all, const Document& service);

}  // namespace muster::cli
