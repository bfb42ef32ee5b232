#include "client/cli/duration.hpp"

#include <array>
#include <cmath>

#include "proto/model/duration.hpp"

namespace muster::cli {
namespace {

constexpr std::array<model::TimeUnit, 5> time_units{
    {{"d", 86'400'000}, {"h", 3'600'000}, {"m", 60'000}, {"s", 1'000}, {"ms", 1}}};
constexpr double ten_years_ms = 3'650 * 86'400'000.0;

}  // namespace

std::optional<std::chrono::milliseconds> parse_duration(std::string_view text) {
  const auto total = model::parse_duration(text, time_units);
  if (!total || *total > ten_years_ms) return std::nullopt;
  return std::chrono::milliseconds(std::llround(*total));
}

}  // namespace muster::cli
