#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "server/core/values/check_run.hpp"

namespace muster::net {

inline constexpr unsigned redirects_max = 5;

/// The request that follows a redirect, or nothing if the location is invalid or on another host.
///
/// It has the same address, and no name is resolved, so it stays within `checks.allow`. Any header may be a credential.
/// So they and the body are left behind on the way to another port, or from HTTPS to HTTP.
std::optional<core::CheckTarget> redirected(const core::CheckTarget& from, std::uint16_t status,
                                            std::string_view location);

}  // namespace muster::net
