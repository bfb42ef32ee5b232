#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "proto/model/payload.hpp"

// How callers connect to an instance, for all APIs that have room for only one host and one port.
namespace muster::model {

struct Endpoint {
  std::string_view host;   ///< an address without brackets, or a name; it points into the instance
  std::uint16_t port = 0;  ///< 0 if no port is enabled
  bool tls = false;
};

/// Whether callers must use the secure port, because there is no other. Spring enables both with the same number.
bool needs_tls(Port port, Port secure_port);

/// The address of the instance without brackets, or its host name if it has no address.
std::string_view address_or_name(const PayloadView& instance);

/// The host is address_or_name(). But an instance with TLS that was registered by name alone keeps that name, since its
/// certificate cannot have the address that the nodes have looked up.
Endpoint endpoint_of(const PayloadView& instance);

/// Whether a registration with a single port says that the port has TLS. Spring marks that with `secure=true`, in the
/// metadata or else as a tag.
bool is_marked_secure(const Metadata& metadata, std::span<const std::string> tags = {});

}  // namespace muster::model
