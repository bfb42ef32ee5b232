#pragma once

#include <cstddef>
#include <string_view>

#include "config/settings.hpp"
#include "server/app/process/log.hpp"
#include "server/net/io/limits.hpp"

namespace muster::app {

/// Returns the limits of the settings, lowered so that the connections fit into the file descriptors of the process.
net::Limits limits_within_open_files(const config::Settings& settings, std::size_t open_files_max, Log& log);
/// Names what decides `limits.connections`, for an alert.
std::string_view connection_limit_name(const net::Limits& limits);

}  // namespace muster::app
