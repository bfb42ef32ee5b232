#include "client/cli/terminal_text.hpp"

#include <algorithm>
#include <clocale>
#include <cstdio>
#include <cwchar>
#include <format>

#include "proto/model/utf8.hpp"

namespace muster::cli {

std::string escaped(std::string_view text) {
  constexpr char32_t replacement = 0xfffd;
  std::string out;
  while (!text.empty()) {
    const model::Decoded next = model::decode_utf8(text);
    if (next.length == 0 || model::is_unprintable(next.code)) {
      out += std::format("\\u{:04x}", static_cast<unsigned>(next.length ? next.code : replacement));
    } else {
      out += text.substr(0, next.length);
    }
    text.remove_prefix(std::max<std::size_t>(next.length, 1));
  }
  return out;
}

std::size_t columns_of(std::string_view text) {
  // The output is UTF-8 whatever the user's locale is. If the system lacks this one, each character counts as one.
  static const locale_t utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  const locale_t before = uselocale(utf8);
  std::size_t columns = 0;
  while (!text.empty()) {
    const model::Decoded next = model::decode_utf8(text);
    const int width = wcwidth(static_cast<wchar_t>(next.code));
    columns += width < 0 ? 1 : static_cast<std::size_t>(width);
    text.remove_prefix(std::max<std::size_t>(next.length, 1));
  }
  uselocale(before);
  return columns;
}

std::string shortened(std::string_view text, std::size_t columns) {
  std::string whole = escaped(text);
  if (columns_of(whole) <= columns) return whole;
  std::size_t end = 0;
  for (std::size_t used = 3; end < whole.size();) {
    const std::string_view rest = std::string_view(whole).substr(end);
    const std::size_t length = model::decode_utf8(rest).length;
    used += columns_of(rest.substr(0, length));
    if (used > columns) break;
    end += length;
  }
  return whole.substr(0, end) + "...";
}

void note(std::string_view text) {
  std::fprintf(stderr, "muster: %s\n", escaped(text).c_str());
}

}  // namespace muster::cli
