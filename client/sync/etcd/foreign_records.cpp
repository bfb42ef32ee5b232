#include "client/sync/etcd/foreign_records.hpp"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>

#include "client/sync/entry.hpp"
#include "proto/model/ascii.hpp"
#include "proto/model/url_parts.hpp"

namespace muster::sync::etcd {

bool names_an_address(std::string_view text) {
  const auto url = model::split_url(text);
  Entry unused;
  return url && read_address(url->authority, unused);
}

bool describes_an_instance(const std::string& value) {
  constexpr std::array<std::string_view, 11> telling_names{
      "addr", "addrs", "address", "addresses", "endpoint", "endpoints", "host", "ip", "nodes", "port", "url"};
  const auto json = nlohmann::json::parse(value, nullptr, /*allow_exceptions=*/false);
  if (!json.is_object()) return names_an_address(json.is_string() ? json.get<std::string>() : value);
  for (auto field = json.begin(); field != json.end(); ++field)
    if (std::ranges::count(telling_names, model::to_lower(field.key())) > 0) return true;
  return false;
}

}  // namespace muster::sync::etcd
