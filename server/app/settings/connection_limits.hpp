#pragma once

#include <cstddef>

#include "config/settings.hpp"
#include "server/app/process/log.hpp"
#include "server/net/io/limits.hpp"

namespace muster::app {

/// Returns the limits of the settings, lowered so that the connections fit into the file descriptors of the process.
net::Limits limits_within_open_files(const config::Settings& settings, std::size_t open_files_max, Log& log);

}  // namespace muster::app
