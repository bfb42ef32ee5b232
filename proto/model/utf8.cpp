#include "proto/model/utf8.hpp"

#include <iterator>

namespace muster::model {

void append_utf8(std::string& out, char32_t code) {
  boost::nowide::utf::utf_traits<char>::encode(code, std::back_inserter(out));
}

bool is_unprintable(char32_t code) {
  const bool control = code < 0x20 || (code >= 0x7f && code <= 0x9f);
  const bool separates_or_reorders = (code >= 0x2028 && code <= 0x202e) || (code >= 0x2066 && code <= 0x2069);
  return control || separates_or_reorders;
}

}  // namespace muster::model
