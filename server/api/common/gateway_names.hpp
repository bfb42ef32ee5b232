#pragma once

#include <string_view>

// A gateway is named by its IP address: see core::Caller::gateway. These two names stand where there is none to give.
namespace muster::api {

/// The instance was copied from a list, and has not renewed since.
inline constexpr std::string_view unknown_gateway = "unknown";

/// The instance is itself a server of the other registry, so it does not depend on that registry.
inline constexpr std::string_view server_gateway = "server";

}  // namespace muster::api
