#pragma once

#include "server/api/v1/native_api.hpp"
#include "server/api/v1/writes.hpp"

namespace muster::api::v1 {

/// Responds to a registration with `dry_run`: with what is registered, and with what would be. Writes nothing.
void respond_to_dry_run(const ExchangePtr& exchange, Registry& registry, const Settings& settings,
                        core::Register command);

}  // namespace muster::api::v1
