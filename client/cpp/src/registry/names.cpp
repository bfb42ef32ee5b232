#include "client/cpp/src/registry/names.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <charconv>

#include "client/cpp/src/balance/sha256.hpp"

namespace muster::registry {

namespace {

constexpr std::size_t service_bytes_max = 255;
constexpr std::size_t instance_bytes_max = 512;
constexpr std::size_t host_bytes_max = 253;
constexpr std::size_t tag_bytes_max = 1000;
constexpr std::size_t printable_bytes_max = 1000;

bool is_digit(char one) {
  return one >= '0' && one <= '9';
}
bool is_letter(char one) {
  return (one >= 'a' && one <= 'z') || (one >= 'A' && one <= 'Z');
}
bool is_control(char one) {
  return static_cast<unsigned char>(one) < ' ' || one == '\x7f';
}
bool is_ascii(char one) {
  return static_cast<unsigned char>(one) < 0x80;
}

char lower(char one) {
  return one >= 'A' && one <= 'Z' ? static_cast<char>(one + ('a' - 'A')) : one;
}

/// Removes `prefix`, which is in lower case, from the start of the text.
bool skip(std::string_view& text, std::string_view prefix) {
  if (text.size() < prefix.size()) return false;
  for (std::size_t at = 0; at < prefix.size(); ++at) {
    if (lower(text[at]) != prefix[at]) return false;
  }
  text.remove_prefix(prefix.size());
  return true;
}

bool is_ipv6(std::string_view text) {
  in6_addr address;
  return inet_pton(AF_INET6, std::string(text).c_str(), &address) == 1;
}

/// Removes the host from the start of the text.
bool skip_host(std::string_view& text) {
  if (skip(text, "[")) {
    const std::size_t end = text.find(']');
    if (end == std::string_view::npos || !is_ipv6(text.substr(0, end))) return false;
    text.remove_prefix(end + 1);
    return true;
  }
  const auto allowed = [](char one) {
    return is_letter(one) || is_digit(one) || one == '.' || one == '_' || one == '-';
  };
  const auto end = std::find_if_not(text.begin(), text.end(), allowed);
  const auto length = static_cast<std::size_t>(end - text.begin());
  text.remove_prefix(length);
  return length > 0 && length <= host_bytes_max;
}

bool is_port(std::string_view text) {
  unsigned number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() && text[0] != '0' && number <= 65'535;
}

bool is_node_url(std::string_view text) {
  if (!skip(text, "http://") && !skip(text, "https://")) return false;
  if (!skip_host(text)) return false;
  if (text.ends_with('/')) text.remove_suffix(1);
  return text.empty() || (skip(text, ":") && !text.empty() && is_port(text));
}

bool is_name(std::string_view text, std::size_t bytes_max) {
  return !text.empty() && text.size() <= bytes_max && text != "." && text != ".." && is_utf8(text) &&
         std::none_of(text.begin(), text.end(), is_control);
}

Error invalid_name(std::string_view text, std::string_view why) {
  return Error(ErrorKind::invalid, "\"" + printable(text.substr(0, 300)) + "\" is not " + std::string(why));
}

/// Returns the length of the UTF-8 character at the start of the text, or 0 if there is no valid one.
std::size_t character_length(std::string_view text) {
  const auto byte = [&](std::size_t at) { return at < text.size() ? static_cast<unsigned char>(text[at]) : 0U; };
  const auto continues = [&](std::size_t at) { return (byte(at) & 0xC0U) == 0x80U; };
  const unsigned first = byte(0);
  if (first < 0x80) return 1;
  if (first >= 0xC2 && first <= 0xDF) return continues(1) ? 2 : 0;
  if (first >= 0xE0 && first <= 0xEF) {
    const bool too_long = first == 0xE0 && byte(1) < 0xA0;
    const bool surrogate = first == 0xED && byte(1) > 0x9F;
    return continues(1) && continues(2) && !too_long && !surrogate ? 3 : 0;
  }
  if (first >= 0xF0 && first <= 0xF4) {
    const bool too_long = first == 0xF0 && byte(1) < 0x90;
    const bool too_large = first == 0xF4 && byte(1) > 0x8F;
    return continues(1) && continues(2) && continues(3) && !too_long && !too_large ? 4 : 0;
  }
  return 0;
}

}  // namespace

Result<std::string> node_url(std::string_view text) {
  if (text.find('@') != std::string_view::npos) {  // the error must not show the password
    return Error(ErrorKind::invalid,
                 "the URL of a node has a user; write https://HOST:PORT, and use the setting token");
  }
  if (!is_node_url(text)) {
    return invalid_name(text, "the URL of a node; write http://HOST:PORT, without a path, a user or blanks");
  }
  if (text.ends_with('/')) text.remove_suffix(1);
  return std::string(text);
}

Result<std::string> service_key(std::string_view name) {
  if (!is_name(name, service_bytes_max) || name.find_first_of("/\\") != std::string_view::npos) {
    return invalid_name(name,
                        "the name of a service; give 1 to 255 bytes of UTF-8, without slashes and control characters");
  }
  std::string key(name);
  // Nodes convert names that are not ASCII.
  if (std::all_of(key.begin(), key.end(), is_ascii)) std::transform(key.begin(), key.end(), key.begin(), lower);
  return key;
}

Result<void> check_instance_id(std::string_view id) {
  if (is_name(id, instance_bytes_max)) return {};
  return invalid_name(id, "the id of an instance; give 1 to 512 bytes of UTF-8 without control characters");
}

bool is_utf8(std::string_view text) {
  while (!text.empty()) {
    const std::size_t length = character_length(text);
    if (length == 0) return false;
    text.remove_prefix(length);
  }
  return true;
}

std::string escaped(std::string_view text) {
  constexpr std::string_view digits = "0123456789ABCDEF";
  std::string out;
  for (const char one : text) {
    if (is_letter(one) || is_digit(one) || one == '-' || one == '.' || one == '_' || one == '~') {
      out += one;
    } else {
      const auto byte = static_cast<unsigned char>(one);
      out += {'%', digits[byte >> 4], digits[byte & 15]};
    }
  }
  return out;
}

std::string sha256(std::string_view text) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string out;
  for (const unsigned char byte : detail::sha256(text)) out += {digits[byte >> 4], digits[byte & 15]};
  return out;
}

std::string clean_tag(std::string_view tag) {
  const auto allowed = [](char one) { return one >= ' ' && one <= '~'; };
  const bool clean = tag.size() <= tag_bytes_max && std::all_of(tag.begin(), tag.end(), allowed);
  return std::string(clean ? tag : "");
}

std::string printable(std::string_view text) {
  std::string out;
  while (!text.empty() && out.size() < printable_bytes_max) {
    const std::size_t length = character_length(text);
    out += length == 0 ? "?" : length == 1 && is_control(text[0]) ? " " : text.substr(0, length);
    text.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return out;
}

}  // namespace muster::registry
