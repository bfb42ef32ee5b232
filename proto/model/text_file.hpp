#pragma once

#include <algorithm>
#include <cstddef>
#include <expected>
#include <string>
#include <string_view>

#include <boost/nowide/convert.hpp>

// Text files as editors and shells of all systems save them.
namespace muster::model {

inline constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";

/// Returns the text with line feeds as its only line ends, and without byte order marks at the start of lines. Files
/// that were joined have such marks in their middle.
inline std::string with_plain_lines(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    while (text.starts_with(byte_order_mark)) text.remove_prefix(byte_order_mark.size());
    const auto end = std::ranges::find_if(text, [](char c) { return c == '\r' || c == '\n'; });
    out.append(text.begin(), end);
    if (end == text.end()) break;
    out += '\n';
    text = {end, text.end()};
    text.remove_prefix(text.starts_with("\r\n") ? 2 : 1);
  }
  return out;
}

/// Whether a file begins with the byte order mark of UTF-16, as those of Windows PowerShell do.
inline bool is_utf16(std::string_view bytes) {
  return bytes.starts_with("\xff\xfe") || bytes.starts_with("\xfe\xff");
}

/// Turns the bytes of a user's file into UTF-8 with plain lines. Unless the file is in UTF-16, bytes that are not UTF-8
/// stay as they are, since they do no harm in a comment.
///
/// The error continues a sentence that begins with the file's name. It never shows the content.
inline std::expected<std::string, std::string> text_of_file(std::string_view bytes) {
  std::string text(bytes);
  if (is_utf16(bytes)) {
    if (bytes.size() % 2 != 0) return std::unexpected("begins in UTF-16, but does not end so; save it as UTF-8");
    const bool big_endian = bytes.starts_with('\xfe');
    const auto byte = [&](std::size_t at) { return static_cast<unsigned char>(bytes[big_endian ? at : at ^ 1]); };
    std::u16string units;
    for (std::size_t at = 0; at < bytes.size(); at += 2) units += static_cast<char16_t>(byte(at) << 8 | byte(at + 1));
    text = boost::nowide::narrow(units);
  }
  text = with_plain_lines(text);
  if (text.find('\0') < 2)
    return std::unexpected("is damaged, or in UTF-32, or in UTF-16 without a byte order mark; save it as UTF-8");
  return text;
}

/// Removes blanks, line ends, no-break spaces and byte order marks from both ends.
inline std::string_view without_blanks(std::string_view text) {
  for (std::size_t before = 0; before != text.size();) {
    before = text.size();
    for (const std::string_view blank : {" ", "\t", "\r", "\n", "\xc2\xa0", "\xef\xbb\xbf"}) {
      if (text.starts_with(blank)) text.remove_prefix(blank.size());
      if (text.ends_with(blank)) text.remove_suffix(blank.size());
    }
  }
  return text;
}

}  // namespace muster::model
