#include "client/sync/program/link_name.hpp"

#include <algorithm>
#include <set>

#include "client/cpp/src/registry/names.hpp"
#include "proto/model/service_name.hpp"

namespace muster::sync {
namespace {

bool fits_link_name(char c) {
  return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-';
}

}  // namespace

std::string default_link_name(const Target& target, const std::string& layout) {
  constexpr std::size_t readable_max = 40;
  std::set<std::string> servers;
  for (const auto& server : target.servers) {
    const std::string host = model::service_key(server.host);
    servers.insert(
        address_of({.host = host == "localhost" || host == "::1" ? "127.0.0.1" : host, .port = server.port}));
  }
  std::string all = layout + " " + target.path;
  for (const std::string& server : servers) all.append(" ").append(server);
  std::string name = model::service_key(target.scheme + target.path).substr(0, readable_max);
  std::replace_if(name.begin(), name.end(), [](char c) { return !fits_link_name(c); }, '-');
  return name + "-" + registry::sha256(all).substr(0, 6);
}

bool is_link_name(std::string_view name) {
  return !name.empty() && name.size() <= 48 && std::all_of(name.begin(), name.end(), fits_link_name);
}

}  // namespace muster::sync
