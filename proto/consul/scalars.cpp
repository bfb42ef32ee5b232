#include "proto/consul/scalars.hpp"

#include <algorithm>
#include <array>
#include <cstdint>

#include "proto/consul/service.hpp"
#include "proto/model/ascii.hpp"
#include "proto/model/duration.hpp"

namespace muster::consul {

std::optional<std::chrono::microseconds> parse_duration(std::string_view text) {
  static constexpr std::array<model::TimeUnit, 7> units{
      {{"ns", 1e-3}, {"us", 1}, {"µs", 1}, {"ms", 1e3}, {"s", 1e6}, {"m", 60e6}, {"h", 3600e6}}};
  constexpr double ten_years = 10 * 365 * 24 * 3600e6;
  const auto total = model::parse_duration(text, units);
  if (!total) return std::nullopt;
  return std::chrono::microseconds(static_cast<std::int64_t>(std::min(*total, ten_years)));
}

std::optional<bool> parse_flag(std::string_view text) {
  const std::string word = model::to_lower(text);
  if (word.empty() || word == "1" || word == "t" || word == "true") return true;
  if (word == "0" || word == "f" || word == "false") return false;
  return std::nullopt;
}

std::optional<model::CheckState> parse_state(std::string_view text) {
  if (text == passing) return model::CheckState::passing;
  if (text == warning) return model::CheckState::warning;
  if (text == critical) return model::CheckState::failing;
  return std::nullopt;
}

}  // namespace muster::consul
