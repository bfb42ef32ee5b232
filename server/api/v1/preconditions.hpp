#pragma once

#include <optional>
#include <string>

#include "server/api/http/http.hpp"
#include "server/api/http/problem.hpp"
#include "server/core/values/view.hpp"

// If-Match and If-None-Match on writes (RFC 9110 13.1). They are evaluated against this node's present state.
namespace muster::api::v1 {

/// The entity tag of an instance, in its strong form. It does not cover the fields that change with each renewal:
/// clients that poll want to see changes, not heartbeats. Precondition: there is an entry.
std::string instance_etag(const core::InstanceState& state);

/// Cheap enough for heartbeats.
inline bool has_precondition(const Request& request) {
  for (const Header& header : request.headers)
    if (header.name.size() > 2 && header.name[2] == '-')
      return request.has_header("If-Match") || request.has_header("If-None-Match");
  return false;
}

/// Returns 412 if a precondition is false. `state` has no entry if the path names no registered instance.
std::optional<Problem> check_preconditions(const Request& request, const core::InstanceState& state);

}  // namespace muster::api::v1
