#pragma once

#include <charconv>
#include <optional>
#include <string_view>
#include <system_error>
#include <type_traits>

// Numbers as std::from_chars reads them: without blanks, '+' or "0x". Floating-point types accept "inf" and "nan".
namespace muster::model {

/// Returns nothing unless the whole text is a number that fits into T. Only integers use `base`.
template <class T>
std::optional<T> parse_number(std::string_view text, [[maybe_unused]] int base = 10) {
  const char* const end = text.data() + text.size();
  T number = 0;
  std::from_chars_result result{};
  if constexpr (std::is_integral_v<T>)
    result = std::from_chars(text.data(), end, number, base);
  else
    result = std::from_chars(text.data(), end, number);
  if (result.ec != std::errc{} || result.ptr != end) return std::nullopt;
  return number;
}

/// Returns the number with which the text begins, or `otherwise` if there is none or it does not fit into T.
template <class T>
T leading_number(std::string_view text, std::type_identity_t<T> otherwise) {
  std::from_chars(text.data(), text.data() + text.size(), otherwise);
  return otherwise;
}

}  // namespace muster::model
