#pragma once

#include <memory>
#include <string>
#include <vector>

#include "server/api/eureka/form.hpp"
#include "server/api/http/exchange.hpp"
#include "server/api/http/uri.hpp"
#include "server/core/values/command.hpp"

namespace muster::api::eureka {

/// One request to the Eureka API.
struct Exchange : api::Exchange {
  Target target;
  Format format = Format::xml;         ///< for a response with one instance; see list_form() for lists
  Format error_format = Format::json;  ///< for errors
  core::Key key;                       ///< the instance in the path, if the route has one
  /// For a path with an application, an id or a VIP address instead: all names that it can mean, the most likely first.
  std::vector<std::string> names;
};
using ExchangePtr = std::shared_ptr<const Exchange>;

}  // namespace muster::api::eureka
