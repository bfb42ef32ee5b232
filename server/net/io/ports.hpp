#pragma once

#include <cstdint>
#include <stdexcept>
#include <string>

#include "server/api/http/grpc.hpp"
#include "server/api/http/http.hpp"

namespace muster::net {

/// Its text names the port and the cause, for the operator.
struct CannotListen : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// A port for HTTP/1.1, and one for gRPC at a fixed distance above it. The destructor closes both, and all their
/// connections. So destroy it before the handler and the service, and not while the server is calling them.
class PortPair {
 public:
  struct Wanted {
    std::string address;     ///< an IP address
    std::uint16_t port = 0;  ///< for HTTP; 0 picks a free pair
    std::uint16_t grpc_offset = 0;
    api::Handler& handler;
    api::Refuse refuse = nullptr;
    api::grpc::Service* service = nullptr;  ///< without one, only the port for HTTP is opened
  };

  virtual ~PortPair() = default;
  virtual std::uint16_t http_port() const = 0;
  virtual std::uint16_t grpc_port() const = 0;
};

}  // namespace muster::net
