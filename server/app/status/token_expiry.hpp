#pragma once

#include <functional>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "server/api/access/access.hpp"
#include "server/parts/interface/reporter.hpp"

namespace muster::app {

/// Notices when a token expires, and warns beforehand of those that are in use. Call every member on the loop.
class TokenExpiry final : public parts::Reporter {
 public:
  /// `access` must outlive this object. `expired` must close what the tokens no longer allow.
  TokenExpiry(boost::asio::io_context& loop, api::Access& access, std::function<void()> expired)
      : access_(access), expired_(std::move(expired)), timer_(loop) {}

  /// Call it after each change of the tokens. It repeats itself while one of them can expire.
  void review();

  std::vector<parts::Metric> metrics() const override;
  std::vector<peer::Fault> faults() const override;

 private:
  api::Access& access_;
  const std::function<void()> expired_;
  boost::asio::steady_timer timer_;
};

}  // namespace muster::app
