#pragma once

#include <string>
#include <string_view>

#include "proto/model/ip_address.hpp"
#include "proto/model/owner_name.hpp"

// Who owns a drain whose request names no owner. The drains of instances and those of whole hosts have different
// owners, since one token may serve both a deployment and a host's maintenance.
namespace muster::core {

/// `caller` is the name of a token, or else an address. That may have a scope id, which an owner cannot have.
inline std::string default_owner(std::string_view caller) {
  return std::string(caller.substr(0, caller.find('%')));
}

/// `identity` is empty for a caller without a token.
inline std::string default_owner_of_host(std::string_view identity) {
  return identity.empty() ? "host" : std::string("host:").append(identity).substr(0, model::owner_bytes_max);
}

/// Whether a caller without a token owns the drain. Its next request may come from another address.
inline bool is_anonymous_owner(std::string_view owner) {
  return model::parse_ip_address(owner).has_value();
}

/// Whether the owner says no more than the name of the drain's author does.
inline bool is_default_owner(std::string_view owner, std::string_view author) {
  return owner == author || is_anonymous_owner(owner) || owner == default_owner_of_host(author) ||
         owner == default_owner_of_host({});
}

}  // namespace muster::core
