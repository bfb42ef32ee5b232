#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include <boost/nowide/utf/utf.hpp>

namespace muster::model {

/// One character of a UTF-8 text. If the bytes are not valid UTF-8, `length` is 0.
struct Decoded {
  char32_t code = 0;
  std::size_t length = 0;
};

/// Precondition: `text` is not empty. It is inline, since the client library does not link this folder.
inline Decoded decode_utf8(std::string_view text) {
  namespace utf = boost::nowide::utf;
  auto end = text.begin();
  const utf::code_point code = utf::utf_traits<char>::decode(end, text.end());
  if (code == utf::illegal || code == utf::incomplete) return {};
  return {code, static_cast<std::size_t>(end - text.begin())};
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
