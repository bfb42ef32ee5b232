#pragma once

#include <memory>

#include "server/api/http/exchange.hpp"
#include "server/api/v1/target.hpp"
#include "server/core/values/command.hpp"

namespace muster::api::v1 {

/// One request to the native API.
struct Exchange : api::Exchange {
  Target target;
  core::Key key;  ///< the names in the path, as far as the route has them; the service in its canonical form
};
using ExchangePtr = std::shared_ptr<const Exchange>;

}  // namespace muster::api::v1
