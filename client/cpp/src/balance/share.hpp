#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "muster/endpoint.hpp"

namespace muster::detail {

/// The name of the group of all instances whose version a split does not name.
constexpr std::string_view others_group = "others";
/// The name of any other group is this, and its version.
constexpr std::string_view version_prefix = "version ";

/// A node allows 16 versions, and the others.
constexpr std::size_t split_groups_max = 17;

/// What the nodes say about an instance while its service has a split.
struct Share {
  std::uint32_t hundredths = 0;  ///< Of a percent of all calls, for the whole group. 1 to 10000.
  std::string group;
  bool guarded = false;  ///< The nodes judge the version by the reports of its callers.
};

/// Reads the metadata `muster-share`, such as "5 version". Returns nothing if it is absent or not valid.
std::optional<Share> share_of(const Endpoint& endpoint);

}  // namespace muster::detail
