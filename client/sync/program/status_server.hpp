#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "client/sync/program/status.hpp"
#include "muster/error.hpp"

namespace muster::sync {

/// Serves /metrics and /readyz on its own thread, until it is destroyed.
class StatusServer {
 public:
  virtual ~StatusServer() = default;
  virtual std::uint16_t port() const = 0;
};

/// `ip` is an IP address. `status` is called on the server's thread.
Result<std::unique_ptr<StatusServer>> serve_status(const std::string& ip, std::uint16_t port,
                                                   std::function<Status()> status);

}  // namespace muster::sync
