#include "client/sync/muster_side/events.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <sstream>
#include <utility>

#include "client/cpp/src/registry/json.hpp"
#include "client/sync/compare/vip_addresses.hpp"
#include "client/sync/muster_side/details.hpp"
#include "proto/model/service_name.hpp"

namespace muster::sync {
namespace {

using registry::Json;
using registry::member;
using registry::number_of;
using registry::text_of;

/// Returns the service name in its registered letter case, if `nacos-name` or the VIP address has kept that.
std::string spelled_service(const Json& instance) {
  std::string service = text_of(member(instance, "service"));
  const auto is_spelling = [&](const std::string& name) {
    return name != service && model::service_key(name) == service;
  };
  if (std::string name = text_of(member(member(instance, "metadata"), "nacos-name")); is_spelling(name)) return name;
  for (const char* field : {"vip_address", "secure_vip_address"}) {
    std::istringstream names(text_of(member(instance, field)));
    for (std::string name; std::getline(names, name, ',');)
      if (is_spelling(name)) return name;
  }
  return service;
}

/// A copy is compared as it was registered, so that drains and overrides of an operator stay.
void read_as_registered(const Json& instance, Item& item) {
  Entry& entry = item.entry;
  entry.host = item.ip;
  if (entry.id != copy_id(entry.origin, entry)) entry.host = text_of(member(instance, "host_name"));
  read_details(instance, entry);
  item.zone_overridden = member(instance, "metadata_overrides").contains("zone");
  item.status_overridden = member(instance, "override").is_object();
  item.metadata_overridden = !member(instance, "metadata_overrides").empty();
  entry.up = text_of(member(instance, "reported_status")) == "UP";
  for (const auto& one : member(instance, "metadata_overrides").items()) {
    const Json& registered = member(one.value(), "registered");
    if (registered.is_string()) {
      entry.metadata[one.key()] = text_of(registered);
    } else {
      entry.metadata.erase(one.key());
    }
  }
}

/// A split applies only in its own cluster, so a copy gets the weight that the instance has without it.
void read_without_split(const Json& instance, Item& item) {
  constexpr std::int64_t usual_weight = 100, weight_max = 10'000;
  const Json& share = member(instance, "share");
  if (!share.is_object()) return;
  item.weight_computed = !member(instance, "metadata_overrides").contains("weight");
  item.entry.metadata.erase("muster-share");
  item.entry.metadata.erase("weight");
  if (const std::int64_t weight = number_of(member(share, "own_weight")); weight != usual_weight)
    item.entry.metadata["weight"] = std::to_string(std::min(weight, weight_max));
}

Item item_of(const Json& instance, const std::string& link) {
  Item item;
  Entry& entry = item.entry;
  entry.id = text_of(member(instance, "id"));
  item.ip = text_of(member(instance, "address"));
  auto plain = static_cast<std::uint16_t>(number_of(member(instance, "port")));
  const auto secure = static_cast<std::uint16_t>(number_of(member(instance, "secure_port")));
  if (plain == secure) plain = 0;  // Spring leaves the plain port enabled when its only port speaks TLS
  entry.secure = plain == 0 && secure != 0;
  entry.port = entry.secure ? secure : plain;
  for (const auto& one : member(instance, "metadata").items()) entry.metadata[one.key()] = text_of(one.value());
  read_without_split(instance, item);
  entry.origin = origin_of_id(entry.id);
  item.own = !link.empty() && entry.origin == link;
  item.lease_s = static_cast<unsigned>(number_of(member(member(instance, "lease"), "duration_s")));
  if (item.own) {
    read_as_registered(instance, item);
    item.ending = item.lease_s == ending_lease_s;
    return item;
  }
  if (entry.origin.empty()) entry.origin = text_of(member(member(instance, "metadata"), origin_key));
  const std::string name = text_of(member(instance, "host_name"));
  entry.service = spelled_service(instance);
  entry.host = item.ip.empty() ? name : item.ip;
  const std::string status = text_of(member(instance, "status"));
  entry.up = status == "UP";
  item.dead =
      status == "DOWN" || status == "UNKNOWN" || (status == "STARTING" && member(instance, "check").is_object());
  if (link.empty()) {
    read_for_copy(instance, entry);
    return item;
  }
  if (item.is_original()) {
    const std::string lists =
        text_of(member(instance, "vip_address")) + "," + text_of(member(instance, "secure_vip_address"));
    item.vip_addresses = other_names_in(lists, text_of(member(instance, "service")));
  }
  if (name != entry.host) item.aliases.push_back(address_of({.host = name, .port = entry.port}));
  if (plain != 0) entry.tls_port = secure;
  if (secure != 0 && name != entry.host) entry.tls_name = name;
  if (entry.tls_port != 0 && name != entry.host) item.aliases.push_back(address_of({.host = name, .port = secure}));
  if (plain != 0 && secure != 0) item.aliases.push_back(address_of({.host = entry.host, .port = secure}));
  return item;
}

}  // namespace

std::optional<MusterEvent> read_event(const std::string& data, const std::string& link) {
  MusterEvent event;
  const auto add = [&](const Json& instance) {
    Item item = item_of(instance, link);
    const auto interval = static_cast<unsigned>(number_of(member(member(instance, "lease"), "interval_s")));
    if (item.own && !item.ending && (event.interval_s == 0 || interval < event.interval_s)) event.interval_s = interval;
    const std::string id = item.entry.id;
    event.items.emplace(id, std::move(item));
  };
  // The instances of a list are taken one by one: as a document, 10,000 of them would need 60 MB.
  bool in_list = false;
  const auto take = [&](int depth, Json::parse_event_t kind, const Json& value) {
    if (depth == 1 && kind == Json::parse_event_t::key) in_list = value == "instances";
    if (!in_list || depth != 2 || kind != Json::parse_event_t::object_end) return true;
    add(value);
    return false;
  };
  const Json document = Json::parse(data, take, /*allow_exceptions=*/false);
  if (!document.is_object()) return std::nullopt;
  event.service = text_of(member(document, "service"));
  event.id = text_of(member(document, "id"));
  event.cancelled = text_of(member(document, "cause")) == "cancelled";
  event.complete = member(document, "complete") == Json(true);
  event.isolated = member(document, "isolated") == Json(true);
  if (const Json& instance = member(document, "instance"); instance.is_object()) add(instance);
  return event;
}

NodeSettings read_node_settings(const std::string& body) {
  const Json document = Json::parse(body, nullptr, /*allow_exceptions=*/false);
  const auto value_of = [&](const char* key) -> const Json& {
    return member(member(member(document, "config"), key), "value");
  };
  NodeSettings settings;
  model::InstanceLimits& limits = settings.limits;
  for (const auto& [key, limit] : {std::pair{"instance.service_name_bytes", &limits.service_name_bytes},
                                   {"instance.instance_id_bytes", &limits.instance_id_bytes},
                                   {"instance.metadata_entries", &limits.metadata_entries},
                                   {"instance.metadata_key_bytes", &limits.metadata_key_bytes},
                                   {"instance.metadata_value_bytes", &limits.metadata_value_bytes},
                                   {"instance.metadata_bytes", &limits.metadata_bytes}}) {
    if (value_of(key).is_number_unsigned()) *limit = value_of(key).get<std::size_t>();
  }
  for (const auto& [key, text] : {std::pair{"nacos.default_namespace", &settings.nacos_namespace},
                                  {"nacos.default_group", &settings.nacos_group}}) {
    if (value_of(key).is_string()) *text = text_of(value_of(key));
  }
  return settings;
}

Removals read_removals(const std::string& body) {
  Removals ends;
  const Json document = Json::parse(body, nullptr, /*allow_exceptions=*/false);
  for (const Json& event : member(document, "events")) {
    const std::string id = text_of(member(event, "id"));
    const auto colon = id.rfind(':');
    if (!member(event, "new_status").is_null() || colon == std::string::npos || !origin_of_id(id).empty()) continue;
    Entry entry;
    if (read_address("[" + text_of(member(event, "address")) + "]" + id.substr(colon), entry))
      ends.emplace_back(text_of(member(event, "service")), address_of(entry));
  }
  return ends;
}

}  // namespace muster::sync
