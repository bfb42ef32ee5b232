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
  std::uint16_t port = 0;      ///< the plain port, or else the secure one; 0 if it has neither
  std::uint16_t weight = 0;    ///< from 1, scaled for SRV
};

/// Reads the metadata `weight` as the clients do: client/testdata/weights.json has the cases.
unsigned weight_of(std::string_view text);

/// The instances that show UP, and have the tag unless that is empty.
/// Those of weight 0 are left out, unless all have it.
std::vector<Target> targets_of(const core::ServiceView& service, std::string_view tag = {});

}  // namespace muster::api::dns
