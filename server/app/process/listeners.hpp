#pragma once

#include <cstdint>
#include <string>

namespace muster::app {

/// Whether a socket of this host would accept a TCP connection to this IP address and port. It asks the kernel and
/// makes no connection, so it does not block. False in a sandbox without sock_diag(7).
bool has_listener(const std::string& address, std::uint16_t port);

}  // namespace muster::app
