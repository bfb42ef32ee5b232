#include "proto/model/service_alias.hpp"

#include <xxhash.h>

#include <algorithm>

#include "proto/model/hex.hpp"

namespace muster::model {
namespace {

/// With a hyphen between them and the underscore of SRV before them, they fit into the 63 bytes of a label.
constexpr std::size_t alias_words_bytes_max = 50, alias_hash_digits = 10;

bool is_small_letter_or_digit(char c) {
  return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
}

}  // namespace

bool is_odd_name(std::string_view key) {
  const auto is_usual = [](char c) { return is_small_letter_or_digit(c) || c == '-' || c == '_' || c == '.'; };
  return !std::ranges::all_of(key, is_usual) || key.starts_with('.') || key.ends_with('.') ||
         key.find("..") != std::string_view::npos;
}

std::string alias_of(std::string_view key) {
  std::string out;
  for (const char c : key) {
    if (out.size() == alias_words_bytes_max) break;
    if (is_small_letter_or_digit(c))
      out += c;
    else if (!out.empty() && !out.ends_with('-'))
      out += '-';
  }
  if (out.empty()) out = "service";
  if (!out.ends_with('-')) out += '-';
  append_hex(out, XXH64(key.data(), key.size(), 0) >> (64 - 4 * alias_hash_digits), alias_hash_digits);
  return out;
}

bool has_form_of_alias(std::string_view key) {
  const std::size_t hyphen = key.find_last_not_of("0123456789abcdef");
  return hyphen != std::string_view::npos && key[hyphen] == '-' && key.size() - hyphen - 1 == alias_hash_digits;
}

}  // namespace muster::model
