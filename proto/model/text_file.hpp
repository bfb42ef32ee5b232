#pragma once

#include <string>
#include <string_view>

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
