#pragma once

#include <string>
#include <string_view>

#include "proto/model/ip_address.hpp"
#include "proto/model/owner_name.hpp"

// Who owns a drain whose request names no owner. The drains of instances, hosts and zones have different owners, since
// one token may serve both a deployment and a host's maintenance.
namespace muster::core {

/// How the default owners of each kind of drain begin.
inline constexpr std::string_view instance_drain_kind, host_drain_kind = "host:", zone_drain_kind = "zone:";

/// `caller` is the name of a token, or else an address. That may have a scope id, which an owner cannot have.
inline std::string default_owner(std::string_view caller, std::string_view kind = instance_drain_kind) {
  return std::string(kind).append(caller.substr(0, caller.find('%'))).substr(0, model::owner_bytes_max);
}

inline std::string_view drain_kind_of(std::string_view owner) {
  for (const std::string_view kind : {host_drain_kind, zone_drain_kind})
    if (owner.starts_with(kind)) return kind;
  return instance_drain_kind;
}

/// Whether a caller without a token owns the drain. Its next request may come from another address.
inline bool is_anonymous_owner(std::string_view owner) {
  return model::parse_ip_address(owner.substr(drain_kind_of(owner).size())).has_value();
}

/// Whether the owner says no more than the name of the drain's author does.
inline bool is_default_owner(std::string_view owner, std::string_view author) {
  return owner == default_owner(author, drain_kind_of(owner)) || is_anonymous_owner(owner);
}

}  // namespace muster::core
