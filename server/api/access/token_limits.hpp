#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "proto/model/ip_address.hpp"
#include "server/core/base/time.hpp"

namespace muster::api {

/// Until when, and from where, a line of the tokens file is valid. The line says so with these words:
///
///     expires:2030-06-30  expires:2030-06-30T12:00:00+02:00  from:10.0.0.0/8,2001:db8::/32
struct TokenLimits {
  static constexpr std::size_t networks_max = 64;

  std::optional<core::WallMs> expires_ms;  ///< the first moment at which it is not valid
  std::vector<model::IpNetwork> networks;  ///< empty if it is valid from everywhere

  /// Whether the word is meant as a limit, even if it is a wrong one.
  static bool is_limit(std::string_view word);
  /// Reads the limit at the beginning of `words`, and removes it. Returns what is wrong, or an empty text.
  std::string take(std::span<const std::string>& words);

  bool has_expired(core::WallMs now_ms) const { return expires_ms && *expires_ms <= now_ms; }
  /// Sorted, without duplicates, and in one spelling.
  std::vector<std::string> network_texts() const;
  /// The same for all limits, as the tokens file has them.
  std::vector<std::string> texts() const;
};

/// Reads a time of RFC 3339, or a date, which means the beginning of that day in UTC.
std::optional<core::WallMs> read_token_expiry(std::string_view text);

}  // namespace muster::api
