#pragma once

#include <string>

#include "client/cli/session.hpp"
#include "client/cpp/src/registry/names.hpp"

namespace muster::cli {

inline std::string split_path(const std::string& service) {
  return "/v1/services/" + registry::escaped(service) + "/split";
}

/// Null if the service has no split.
inline Document read_split(Session& session, const std::string& service) {
  const auto response = session.admin().request({.path = split_path(service)});
  return !response && response.error().problem == "no-split" ? Document() : session.read(response);
}

}  // namespace muster::cli
