#pragma once

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "proto/model/percent.hpp"

namespace muster::api {

/// Whether `text` has only visible ASCII characters, and none of `special`.
template <char... special>
bool is_ascii_without(std::string_view text) {
  static constexpr auto allowed = [] {
    std::array<bool, 256> table{};
    for (char c = '!'; c <= '~'; ++c) table[static_cast<unsigned char>(c)] = ((c != special) && ...);
    return table;
  }();
  return std::all_of(text.begin(), text.end(), [](char c) { return allowed[static_cast<unsigned char>(c)]; });
}

/// Decoded parameters in the order sent. A key without '=' has an empty value; '+' is a space.
using Query = std::vector<std::pair<std::string, std::string>>;

/// A parsed request target. Views point into the text that was parsed.
struct Target {
  std::string_view path;  ///< as sent, without the query
  /// The parts of the path between slashes, as sent; empty ones (double and trailing slashes) are left out.
  std::vector<std::string_view> segments;
  Query query;

  /// Returns the first value of `key`, or none if there is no such key.
  std::optional<std::string_view> parameter(std::string_view key) const;
};

/// Parses a request target. Returns none if the query has an invalid escape, invalid UTF-8 or a NUL. The path is not
/// decoded: see eureka/path_names.hpp.
std::optional<Target> parse_target(std::string_view target);

/// Appends the parameters in `text` to `query`. Returns false if an escape is invalid. With `only_text`, it also does
/// so for invalid UTF-8 or a NUL.
bool parse_query(std::string_view text, bool only_text, Query& query);

using model::percent_decode;
using model::percent_encode;

}  // namespace muster::api
