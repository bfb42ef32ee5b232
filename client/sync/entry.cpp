#include "client/sync/entry.hpp"

#include <algorithm>
#include <charconv>

#include "proto/model/percent.hpp"

namespace muster::sync {
namespace {

constexpr std::string_view copy_prefix = "muster-sync.";

bool is_host_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' || c == '-' ||
         c == '_' || c == ':';
}

}  // namespace

std::string address_of(const Entry& entry) {
  const bool ipv6 = entry.host.find(':') != std::string::npos;
  return (ipv6 ? "[" + entry.host + "]" : entry.host) + ":" + std::to_string(entry.port);
}

bool read_address(std::string_view text, Entry& entry) {
  const auto colon = text.rfind(':');
  if (colon == std::string_view::npos) return false;
  auto host = text.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) {
    host = host.substr(1, host.size() - 2);
  } else if (host.find(':') != std::string_view::npos) {
    return false;
  }
  std::uint16_t port = 0;
  const char* end = text.data() + text.size();
  const auto read = std::from_chars(text.data() + colon + 1, end, port);
  if (read.ec != std::errc() || read.ptr != end || port == 0) return false;
  if (host.empty() || !std::all_of(host.begin(), host.end(), is_host_character)) return false;
  entry.host = host;
  entry.port = port;
  return true;
}

bool has_no_weight(const Entry& entry) {
  const auto weight = entry.metadata.find("weight");
  return weight != entry.metadata.end() && weight->second.starts_with('0') &&
         weight->second.find_first_not_of("0.") == std::string::npos;
}

std::string escaped_for_nacos(std::string_view text) {
  return model::percent_encode(text, [](char c) { return c != '/' && c != '\\' && c != '%'; });
}

std::string copy_mark(std::string_view link) {
  return std::string(copy_prefix).append(link) + ".";
}

std::string copy_id(std::string_view link, const Entry& entry) {
  return copy_mark(link) + entry.host + ":" + std::to_string(entry.port);
}

std::string origin_of_id(std::string_view id) {
  if (!id.starts_with(copy_prefix)) return {};
  id.remove_prefix(copy_prefix.size());
  const auto dot = id.find('.');
  return dot == std::string_view::npos ? std::string() : std::string(id.substr(0, dot));
}

}  // namespace muster::sync
