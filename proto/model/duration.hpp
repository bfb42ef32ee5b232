#pragma once

#include <algorithm>
#include <optional>
#include <span>
#include <string_view>

#include "proto/model/number.hpp"

namespace muster::model {

struct TimeUnit {
  std::string_view name;
  double length;  ///< in any one unit, which the result has too
};

/// Reads "1m30s", "1.5h" or "0", as Go writes durations. Returns nothing for another form or another unit.
inline std::optional<double> parse_duration(std::string_view text, std::span<const TimeUnit> units) {
  constexpr std::string_view digits = "0123456789.";
  if (text == "0") return 0;
  double total = 0;
  do {
    const std::string_view count = text.substr(0, text.find_first_not_of(digits));
    text.remove_prefix(count.size());
    const std::string_view name = text.substr(0, text.find_first_of(digits));
    text.remove_prefix(name.size());
    const auto number = parse_number<double>(count);
    const auto unit = std::ranges::find(units, name, &TimeUnit::name);
    if (!number || unit == units.end()) return std::nullopt;
    total += *number * unit->length;
  } while (!text.empty());
  return total;
}

}  // namespace muster::model
