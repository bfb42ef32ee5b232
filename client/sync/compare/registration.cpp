#include "client/sync/compare/registration.hpp"

#include <algorithm>
#include <cmath>
#include <cstdlib>

#include "proto/v1/json_writer.hpp"

namespace muster::sync {
namespace {

/// muster shows the metadata `weight` to Nacos's callers only if it comes before `nacos-name`.
void write_metadata(const Entry& entry, v1::JsonWriter& out) {
  const bool weight_first =
      entry.metadata.contains("nacos-name") && entry.metadata.contains("weight") && !weight_repeats_nacos(entry);
  out.key("metadata").open_object();
  if (weight_first) out.text("weight", entry.metadata.at("weight"));
  for (const auto& [key, value] : entry.metadata)
    if (!weight_first || key != "weight") out.text(key, value);
  out.close_object();
}

/// Returns the entry with its weight as a copy in a split would show it. A text that is no plain weight counts as
/// equal.
Entry with_weight_as_in_split(Entry entry, const Entry& copy) {
  const auto registered = entry.metadata.find("weight");
  if (registered == entry.metadata.end()) return entry;
  const unsigned long weight = std::strtoul(registered->second.c_str(), nullptr, 10);
  const bool is_plain = weight <= 10'000 && std::to_string(weight) == registered->second;
  if (!is_plain || weight == 100) entry.metadata.erase(registered);
  if (!is_plain && copy.metadata.contains("weight")) entry.metadata["weight"] = copy.metadata.at("weight");
  return entry;
}

}  // namespace

std::string registration_of(const Entry& entry, const std::string& ip, unsigned lease_s) {
  const Details& details = entry.details;
  std::string text;
  v1::JsonWriter out(text);
  out.open_object().text("address", ip).text("host_name", details.host_name.empty() ? entry.host : details.host_name);
  if (details.second_port != 0) {
    out.count(entry.secure ? "port" : "secure_port", details.second_port);
  } else if (entry.secure) {
    out.key("port").null();
  }
  out.count(entry.secure ? "secure_port" : "port", entry.port);
  out.text("status", entry.up ? "UP" : details.status.empty() ? "OUT_OF_SERVICE" : details.status.c_str());
  // The name of the service loses its case. These keep it.
  out.text("vip_address", details.vip_address.empty() ? entry.service : details.vip_address);
  out.text("secure_vip_address", details.secure_vip_address.empty() ? entry.service : details.secure_vip_address);
  if (!details.zone.empty()) out.text("zone", details.zone);
  out.key("lease").open_object();
  out.count("duration_s", lease_s).count("interval_s", renewal_interval_s(lease_s)).close_object();
  write_metadata(entry, out);
  text += details.rest;
  out.close_object();
  return text;
}

unsigned renewal_interval_s(unsigned lease_s) {
  constexpr unsigned interval_max_s = 10;  // a long lease too soon shows as late, and leaves a node that has died
  return std::clamp(lease_s / 3, 1U, interval_max_s);
}

bool is_registered_as(const Item& copy, const Entry& entry) {
  if (copy.entry == entry) return true;
  const auto shown = [&](Entry one) {
    if (one.details.zone.empty() && one.metadata.contains("zone")) one.details.zone = one.metadata.at("zone");
    if (copy.zone_overridden) one.details.zone = one.metadata["zone"] = "";
    return registration_of(one, copy.ip, 0);
  };
  return shown(copy.entry) == shown(copy.weight_computed ? with_weight_as_in_split(entry, copy.entry) : entry);
}

bool weight_repeats_nacos(const Entry& entry) {
  constexpr double factor = 100, scaled_max = 10'000;  // as in muster's Nacos API
  const auto exact = entry.metadata.find("nacos-weight"), scaled = entry.metadata.find("weight");
  if (exact == entry.metadata.end() || scaled == entry.metadata.end()) return false;
  const double weight = std::strtod(exact->second.c_str(), nullptr);
  const double expected = weight == 0 ? 0 : std::clamp(std::round(weight * factor), 1.0, scaled_max);
  return std::strtod(scaled->second.c_str(), nullptr) == expected;
}

}  // namespace muster::sync
