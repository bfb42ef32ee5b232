#pragma once

#include <cstddef>
#include <expected>
#include <string>
#include <string_view>

#include <boost/nowide/convert.hpp>

// Text files as editors and shells of all systems save them.
namespace muster::model {

/// Returns the text with line feeds as its only line ends, and without byte order marks at the start of lines. Files
/// that were joined have such marks in their middle.
inline std::string with_plain_lines(std::string_view text) {
  constexpr std::string_view mark = "\xef\xbb\xbf";
  std::string out;
  while (!text.empty()) {
    if ((out.empty() || out.back() == '\n') && text.starts_with(mark)) {
      text.remove_prefix(mark.size());
      continue;
    }
    out += text.front() == '\r' ? '\n' : text.front();
    text.remove_prefix(text.starts_with("\r\n") ? 2 : 1);
  }
  return out;
}

/// Turns the bytes of a user's file into UTF-8 with plain lines. A file is in UTF-16 if its byte order mark says so, as
/// with Windows PowerShell. Other bytes that are not UTF-8 stay as they are, since they do no harm in a comment.
///
/// The error continues a sentence that begins with the file's name. It never shows the content.
inline std::expected<std::string, std::string> text_of_file(std::string_view bytes) {
  std::string text(bytes);
  if (const bool big_endian = bytes.starts_with("\xfe\xff"); big_endian || bytes.starts_with("\xff\xfe")) {
    if (bytes.size() % 2 != 0) return std::unexpected("begins in UTF-16, but does not end so; save it as UTF-8");
    const auto byte = [&](std::size_t at) { return static_cast<unsigned char>(bytes[big_endian ? at : at ^ 1]); };
    std::u16string units;
    for (std::size_t at = 0; at < bytes.size(); at += 2) units += static_cast<char16_t>(byte(at) << 8 | byte(at + 1));
    text = boost::nowide::narrow(units);
  }
  text = with_plain_lines(text);
  if (text.find('\0') < 2)
    return std::unexpected("is in UTF-16 without a byte order mark, or UTF-32; save it as UTF-8");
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

/// Whether the text is in UTF-16, as Windows PowerShell writes it. It need not have a byte order mark.
inline bool is_utf16(std::string_view text) {
  return text.starts_with("\xff\xfe") || text.starts_with("\xfe\xff") ||
         (text.size() >= 2 && (text[0] == '\0') != (text[1] == '\0'));
}

}  // namespace muster::model
