#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "proto/model/limits.hpp"

namespace muster::model {

/// The metadata with which a reserve says how many own instances must work to keep it idle.
inline constexpr std::string_view reserve_threshold_key = "muster-reserve-below";

/// Checks an entry of metadata that a client sends. Stored ones may have any value. An empty value sets no threshold.
inline std::optional<FieldError> check_reserve_threshold(std::string_view key, std::string_view value) {
  if (key != reserve_threshold_key || value.empty()) return std::nullopt;
  constexpr std::size_t digits_max = 6;
  const std::string_view digits = value.substr(std::min(value.find_first_not_of('0'), value.size()));
  if (!digits.empty() && digits.size() <= digits_max && digits.find_first_not_of("0123456789") == digits.npos)
    return std::nullopt;
  return FieldError{std::string("metadata.").append(key),
                    "must be a whole number from 1 to 999999: the reserve gets calls while fewer own instances work"};
}

}  // namespace muster::model
