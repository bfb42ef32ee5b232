#pragma once

#include <algorithm>
#include <string>
#include <string_view>

// ASCII case rules, independent of any locale: service names, status names and header names are ASCII by contract.
namespace muster::model {

constexpr char lower(char c) {
  return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
}

constexpr char upper(char c) {
  return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
}

inline std::string to_lower(std::string_view text) {
  std::string out(text);
  std::transform(out.begin(), out.end(), out.begin(), lower);
  return out;
}

inline std::string to_upper(std::string_view text) {
  std::string out(text);
  std::transform(out.begin(), out.end(), out.begin(), upper);
  return out;
}

constexpr bool equal_ignoring_case(std::string_view a, std::string_view b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(), [](char x, char y) { return lower(x) == lower(y); });
}

/// What JSON and XML count as white space.
inline constexpr std::string_view white_space = " \t\r\n";

constexpr std::string_view trimmed(std::string_view text, std::string_view blanks = " \t") {
  const auto is_blank = [blanks](char c) { return std::ranges::any_of(blanks, [c](char one) { return one == c; }); };
  while (!text.empty() && is_blank(text.front())) text.remove_prefix(1);
  while (!text.empty() && is_blank(text.back())) text.remove_suffix(1);
  return text;
}

}  // namespace muster::model
