#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "proto/model/ip_address.hpp"
#include "server/core/values/view.hpp"

namespace muster::api::dns {

/// An instance that callers should use.
struct Target {
  std::optional<model::IpAddress> address;
  std::string_view host_name;  ///< only without an address; it points into the instance
  std::uint16_t port = 0;      ///< 0 if it has none
  std::uint32_t weight = 1;    ///< from 1 to 65535, scaled for SRV
};

/// Sets the address or the host name. Eureka and Nacos accept any text there: returns false if no caller could use it.
bool read_host(const model::PayloadView& payload, Target& out);

/// The instances that show UP, and have the tag unless that is empty.
/// Those of weight 0 are left out, unless all have it.
std::vector<Target> targets_of(const core::ServiceView& service, std::string_view tag = {});

}  // namespace muster::api::dns
