#include "client/cli/duration.hpp"

#include <array>
#include <cmath>
#include <cstdint>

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

std::string duration_text(std::chrono::milliseconds duration) {
  const std::int64_t length = duration.count();
  for (std::size_t at = 0; at + 1 < time_units.size(); ++at) {
    const auto unit = static_cast<std::int64_t>(time_units[at].length);
    const model::TimeUnit& next = time_units[at + 1];
    if (length < unit) continue;
    std::string text = std::to_string(length / unit).append(time_units[at].name);
    const std::int64_t rest = length % unit / static_cast<std::int64_t>(next.length);
    if (rest > 0 && next.name != "ms") text.append(std::to_string(rest)).append(next.name);
    return text;
  }
  return "0s";
}

}  // namespace muster::cli
