#include "server/api/access/token_limits.hpp"

#include <set>

#include "proto/model/ascii.hpp"
#include "proto/v1/json_writer.hpp"
#include "proto/v1/read_time.hpp"

namespace muster::api {
namespace {

constexpr std::string_view expires_prefix = "expires:";
constexpr std::string_view from_prefix = "from:";

bool has_limit_prefix(std::string_view word, std::string_view prefix) {
  return model::equal_ignoring_case(word.substr(0, prefix.size()), prefix);
}

}  // namespace

std::optional<core::WallMs> read_token_expiry(std::string_view text) {
  const bool is_date = text.size() == std::string_view("2030-06-30").size();
  const auto time = v1::read_rfc3339(std::string(text).append(is_date ? "T00:00:00Z" : ""));
  return time > 0 ? time : std::nullopt;
}

bool TokenLimits::is_limit(std::string_view word) {
  return has_limit_prefix(word, expires_prefix) || has_limit_prefix(word, from_prefix);
}

std::string TokenLimits::take(std::span<const std::string>& words) {
  const std::string_view word = words.front();
  words = words.subspan(1);
  if (has_limit_prefix(word, expires_prefix)) {
    if (expires_ms) return "it has expires: twice; remove one";
    expires_ms = read_token_expiry(word.substr(expires_prefix.size()));
    if (expires_ms) return {};
    return "expires: must be followed by a date or by a time with its zone, as in expires:2030-06-30 or "
           "expires:2030-06-30T12:00:00Z";
  }
  auto network = model::parse_ip_network(word.substr(from_prefix.size()));
  if (!network) return "from: must be followed by IP addresses or networks, as in from:10.0.0.0/8,2001:db8::/32";
  networks.push_back(*network);
  for (; !words.empty(); words = words.subspan(1)) {
    network = model::parse_ip_network(words.front());
    if (!network) break;
    networks.push_back(*network);
  }
  return networks.size() > networks_max ? "it may have at most " + std::to_string(networks_max) + " networks" : "";
}

std::vector<std::string> TokenLimits::network_texts() const {
  std::set<std::string> sorted;
  for (const model::IpNetwork& network : networks) sorted.insert(model::to_string(network));
  return {sorted.begin(), sorted.end()};
}

std::vector<std::string> TokenLimits::texts() const {
  std::vector<std::string> out;
  if (expires_ms) out.push_back(std::string(expires_prefix) + v1::rfc3339(*expires_ms));
  for (const std::string& network : network_texts()) out.push_back(std::string(from_prefix) + network);
  return out;
}

}  // namespace muster::api
