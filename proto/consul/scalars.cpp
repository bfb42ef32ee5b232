#include "proto/consul/scalars.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

#include "proto/consul/service.hpp"
#include "proto/model/ascii.hpp"
#include "proto/model/number.hpp"

namespace muster::consul {

std::optional<std::chrono::microseconds> parse_duration(std::string_view text) {
  using Unit = std::pair<std::string_view, double>;
  static constexpr std::array<Unit, 7> units{
      {{"ns", 1e-3}, {"us", 1}, {"µs", 1}, {"ms", 1e3}, {"s", 1e6}, {"m", 60e6}, {"h", 3600e6}}};
  constexpr std::string_view digits = "0123456789.";
  constexpr double ten_years = 10 * 365 * 24 * 3600e6;
  if (text.empty()) return std::nullopt;
  double total = 0;
  while (!text.empty() && text != "0") {
    const std::string_view count = text.substr(0, text.find_first_not_of(digits));
    text.remove_prefix(count.size());
    const std::string_view name = text.substr(0, text.find_first_of(digits));
    text.remove_prefix(name.size());
    const auto number = model::parse_number<double>(count);
    const auto* const unit = std::ranges::find(units, name, &Unit::first);
    if (!number || unit == units.end()) return std::nullopt;
    total += *number * unit->second;
  }
  return std::chrono::microseconds(static_cast<std::int64_t>(std::min(total, ten_years)));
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
