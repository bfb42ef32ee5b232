#pragma once

#include <utility>

#include "server/api/access/access.hpp"
#include "server/api/v1/documents.hpp"
#include "server/api/v1/exchange.hpp"

namespace muster::api::v1 {

/// The routes with which operators prepare for a loss of data, and go on after one. Runs on the loop.
class Recovery {
 public:
  /// `access` must outlive this object.
  Recovery(Access& access, RecoveryActions actions) : access_(access), actions_(std::move(actions)) {}

  void snapshot(const ExchangePtr& exchange);
  void stop_waiting(const ExchangePtr& exchange);

 private:
  Access& access_;
  RecoveryActions actions_;
};

}  // namespace muster::api::v1
