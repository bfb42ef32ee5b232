#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "proto/model/ascii.hpp"
#include "proto/model/number.hpp"

// The escapes of URLs. Requests and the client library use them, and neither may depend on a compiled library for it.
namespace muster::model {

constexpr bool is_unreserved(char c) {
  return (lower(c) >= 'a' && lower(c) <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '.' || c == '_' || c == '~';
}

/// Escapes the bytes that `stays` refuses: by default, all but the unreserved characters of RFC 3986.
inline std::string percent_encode(std::string_view text, bool (*stays)(char) = is_unreserved) {
  constexpr std::string_view digits = "0123456789ABCDEF";
  std::string out;
  for (const char c : text) {
    if (const auto byte = static_cast<unsigned char>(c); stays(c))
      out += c;
    else
      out += {'%', digits[byte >> 4], digits[byte & 15]};
  }
  return out;
}

/// '+' becomes a space only if `plus_is_space`. Returns nothing if an escape is invalid.
inline std::optional<std::string> percent_decode(std::string_view text, bool plus_is_space = false) {
  std::optional<std::string> out(std::in_place, text);
  if (plus_is_space) std::ranges::replace(*out, '+', ' ');
  std::size_t size = text.find('%');
  if (size == std::string_view::npos) return out;
  char* const bytes = out->data();
  for (std::size_t i = size; i < text.size(); ++i) {
    if (bytes[i] != '%') {
      bytes[size++] = bytes[i];
      continue;
    }
    const auto byte = parse_number<std::uint8_t>(text.substr(i + 1, 2), 16);
    if (!byte || i + 2 >= text.size()) return std::nullopt;
    bytes[size++] = static_cast<char>(*byte);
    i += 2;
  }
  out->resize(size);
  return out;
}

}  // namespace muster::model
