#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <thread>

#include "client/sync/program/status.hpp"
#include "muster/error.hpp"

namespace muster::sync {

/// Serves /metrics and /readyz until the returned thread is destroyed. `ip` is an IP address. `status` is called on
/// that thread.
Result<std::jthread> serve_status(const std::string& ip, std::uint16_t port, std::function<Status()> status);

}  // namespace muster::sync
