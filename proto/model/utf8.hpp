#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace muster::model {

/// One character of a UTF-8 text. If the bytes are not valid UTF-8, `length` is 0.
struct Decoded {
  char32_t code = 0;
  std::size_t length = 0;
};

/// Precondition: `text` is not empty. It is inline, since the client library does not link this folder.
inline Decoded decode_utf8(std::string_view text) {
  const auto byte = [&](std::size_t i) { return static_cast<unsigned char>(text[i]); };
  const unsigned first = byte(0);
  if (first < 0x80) return {first, 1};
  const std::size_t length = first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : 2;
  if (first < 0xc2 || first > 0xf4 || length > text.size()) return {};
  char32_t code = first & (0xffu >> (length + 1));
  for (std::size_t i = 1; i < length; ++i) {
    if ((byte(i) & 0xc0) != 0x80) return {};
    code = code << 6 | (byte(i) & 0x3fu);
  }
  const bool overlong = (length == 3 && code < 0x800) || (length == 4 && code < 0x10000);
  const bool surrogate = code >= 0xd800 && code <= 0xdfff;
  if (overlong || surrogate || code > 0x10ffff) return {};
  return {code, length};
}

/// Returns the longest beginning of the text that has at most `bytes_max` bytes and splits no character.
inline std::string_view utf8_prefix(std::string_view text, std::size_t bytes_max) {
  if (text.size() <= bytes_max) return text;
  while (bytes_max > 0 && (static_cast<unsigned char>(text[bytes_max]) & 0xc0) == 0x80) --bytes_max;
  return text.substr(0, bytes_max);
}

void append_utf8(std::string& out, char32_t code);

/// Whether the character ends a line, controls a terminal or reorders text.
bool is_unprintable(char32_t code);

}  // namespace muster::model
