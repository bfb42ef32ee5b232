#pragma once

#include <optional>

#include "server/api/http/http.hpp"
#include "server/core/values/command.hpp"

namespace muster::api {

/// Tells from the method and the target alone whether a request registers an instance, in any API. This is for requests
/// that are refused before their body is read. The key has only the names that the path has. A dry run is no
/// registration.
std::optional<core::Key> registration_in(const Request& head);

}  // namespace muster::api
