#pragma once

#include <string>
#include <string_view>
#include <vector>

// Clients write names into paths in many ways: percent-encoded, encoded twice, with '+' for a space, or not encoded at
// all, slashes included. Each function lists the names that a path can mean, the most likely first; the API uses the
// first that is registered. Nearly every path has one meaning.
namespace muster::api::eureka {

/// Whether this part of a path can only mean itself.
bool has_one_meaning(std::string_view text);

/// For an instance id or VIP address, which takes the rest of the path. Returns an empty list if the path is invalid
/// (400).
std::vector<std::string> names_in_path(std::string_view text);

/// For a service name, which is one segment. Its special characters must be encoded. A client that fails to do this
/// notices it at once, because registrations have the name in their path too.
std::vector<std::string> services_in_path(std::string_view segment);

}  // namespace muster::api::eureka
