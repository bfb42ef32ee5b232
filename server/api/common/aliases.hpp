#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "server/api/common/registry.hpp"

namespace muster::api {

/// Finds the service behind a model::alias_of(). Belongs to the registry loop.
class Aliases {
 public:
  /// The registry must outlive this object.
  explicit Aliases(Registry& registry) : registry_(registry) {}

  /// The service with this key, or else the one with this alias, or null. The first alias that is asked for after the
  /// names of the services have changed costs O(services).
  core::ServiceViewPtr service(std::string_view name);

 private:
  Registry& registry_;
  std::optional<core::ContentHash> names_hash_;
  std::map<std::string, std::string, std::less<>> keys_;  ///< by alias
};

}  // namespace muster::api
