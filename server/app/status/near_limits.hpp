#pragma once

#include <cstddef>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "server/parts/interface/reporter.hpp"

namespace muster::app {

struct LimitUse {
  std::string_view label;  ///< in the metric
  std::string_view name;   ///< for people, and for is_near_memory_limit()
  std::size_t used = 0;
  std::size_t limit = 0;  ///< 0 if there is none
};

/// Peers send a fault only as text, so the names of the limits of memory must keep these words.
inline bool is_near_memory_limit(std::string_view alert, std::string_view detail) {
  return alert == "MusterNodeNearLimit" && detail.find("its memory limit") != std::string_view::npos;
}

/// Warns of limits before they are reached.
class NearLimits final : public parts::Reporter {
 public:
  using Source = std::function<std::vector<LimitUse>()>;

  explicit NearLimits(Source source) : source_(std::move(source)) {}

  std::vector<parts::Metric> metrics() const override;
  std::vector<peer::Fault> faults() const override;

 private:
  Source source_;
};

}  // namespace muster::app
