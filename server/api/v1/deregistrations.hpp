#pragma once

#include <deque>

#include "server/api/common/registry.hpp"
#include "server/api/v1/exchange.hpp"

namespace muster::api::v1 {

/// Lists the deregistrations that can be undone, and undoes one. Runs on the registry loop.
class Deregistrations {
 public:
  /// The reference must outlive this object.
  explicit Deregistrations(Registry& registry) : registry_(registry) {}

  void list(const ExchangePtr& exchange);
  void restore(const ExchangePtr& exchange);

 private:
  /// Stops at the first command that fails.
  void run_in_order(const ExchangePtr& exchange, std::deque<core::Command> commands);

  Registry& registry_;
};

}  // namespace muster::api::v1
