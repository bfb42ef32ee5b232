#include "client/cpp/src/registry/names.hpp"

#include <arpa/inet.h>
#include <regex.h>

#include <algorithm>

#include "client/cpp/src/balance/sha256.hpp"
#include "proto/model/ascii.hpp"
#include "proto/model/hex.hpp"
#include "proto/model/percent.hpp"
#include "proto/model/utf8.hpp"

namespace muster::registry {

namespace {

constexpr std::size_t service_bytes_max = 255;
constexpr std::size_t instance_bytes_max = 512;
constexpr std::size_t host_bytes_max = 253;
constexpr std::size_t tag_bytes_max = 1000;
constexpr std::size_t printable_bytes_max = 1000;

bool is_control(char one) {
  return static_cast<unsigned char>(one) < ' ' || one == '\x7f';
}
bool is_ascii(char one) {
  return static_cast<unsigned char>(one) < 0x80;
}

bool is_node_url(std::string_view text) {
  const auto parts =
      match(model::to_lower(text), R"(^https?://(\[([0-9a-f:.]+)]|[[:alnum:]._-]+)(:([1-9][0-9]{0,4}))?/?$)");
  if (parts.empty()) return false;
  const std::string &host = parts[1], &ipv6 = parts[2], &port = parts[4];
  in6_addr address;
  return host.size() <= host_bytes_max && (ipv6.empty() || inet_pton(AF_INET6, ipv6.c_str(), &address) == 1) &&
         (port.empty() || std::stoi(port) <= 65'535);
}

bool is_name(std::string_view text, std::size_t bytes_max) {
  return !text.empty() && text.size() <= bytes_max && text != "." && text != ".." && is_utf8(text) &&
         std::none_of(text.begin(), text.end(), is_control);
}

Error invalid_name(std::string_view text, std::string_view why) {
  return Error(ErrorKind::invalid, "\"" + printable(text.substr(0, 300)) + "\" is not " + std::string(why));
}

}  // namespace

// std::regex is slow to compile, and not safe to construct on two threads (GCC bug 77704).
std::vector<std::string> match(const std::string& text, const char* pattern) {
  regex_t compiled;
  if (clean_tag(text) != text || regcomp(&compiled, pattern, REG_EXTENDED) != 0) return {};
  std::vector<regmatch_t> places(compiled.re_nsub + 1);
  if (regexec(&compiled, text.c_str(), places.size(), places.data(), 0) != 0) places.clear();
  regfree(&compiled);
  std::vector<std::string> groups;
  for (const regmatch_t& one : places)
    groups.emplace_back(text.begin() + std::max(one.rm_so, 0), text.begin() + std::max(one.rm_eo, 0));
  return groups;
}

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
  // Nodes convert names that are not ASCII.
  return std::all_of(name.begin(), name.end(), is_ascii) ? model::to_lower(name) : std::string(name);
}

Result<void> check_instance_id(std::string_view id) {
  if (is_name(id, instance_bytes_max)) return {};
  return invalid_name(id, "the id of an instance; give 1 to 512 bytes of UTF-8 without control characters");
}

bool is_utf8(std::string_view text) {
  while (!text.empty()) {
    const std::size_t length = model::decode_utf8(text).length;
    if (length == 0) return false;
    text.remove_prefix(length);
  }
  return true;
}

std::string escaped(std::string_view text) {
  return model::percent_encode(text);
}

std::string sha256(std::string_view text) {
  std::string out;
  for (const unsigned char byte : detail::sha256(text)) model::append_hex(out, byte, 2);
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
    const std::size_t length = model::decode_utf8(text).length;
    out += length == 0 ? "?" : length == 1 && is_control(text[0]) ? " " : text.substr(0, length);
    text.remove_prefix(std::max<std::size_t>(length, 1));
  }
  return out;
}

}  // namespace muster::registry
