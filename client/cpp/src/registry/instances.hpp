#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "client/cpp/src/registry/json.hpp"
#include "muster/endpoint.hpp"
#include "muster/error.hpp"

namespace muster::registry {

/// An instance as the registry lists it.
struct Listed {
  Endpoint endpoint;
  std::string document;  ///< All fields of the API, in JSON, for the cache file.
  std::string registered_at;
};

/// By id.
using Instances = std::map<std::string, std::shared_ptr<const Listed>>;

/// A warning about the first endpoint whose weight cannot be read. Empty if there is none.
std::string unreadable_weight(const std::vector<Endpoint>& endpoints);

/// Reads the response to a request for a list.
Result<Instances> read_instances(const Json& document);

}  // namespace muster::registry
