#include "proto/eureka/write_xml.hpp"

#include <algorithm>

#include "proto/eureka/text.hpp"

// Do not change elements or attributes. py-eureka-client fails without `enabled` and `class`. Prometheus parses every
// number. If one instance is ill-formed, both fail to read the whole registry. There is no indentation: readers ignore
// it, and it would add a fifth to the size.
namespace muster::eureka::xml {
namespace {

/// Writes `<name>text</name>`.
void put(std::string& out, std::string_view name, std::string_view text) {
  out.append("<").append(name).append(">");
  append_xml_escaped(out, text);
  out.append("</").append(name).append(">");
}

void put_if_any(std::string& out, std::string_view name, std::string_view text) {
  if (!text.empty()) put(out, name, text);
}

void put_optional(std::string& out, std::string_view name, std::optional<std::string_view> text) {
  if (text) put(out, name, *text);
}

void put(std::string& out, std::string_view name, std::int64_t number) {
  out.append("<").append(name).append(">");
  append_number(out, number);
  out.append("</").append(name).append(">");
}

void put_port(std::string& out, std::string_view name, model::Port port) {
  out.append("<").append(name).append(port.enabled ? R"( enabled="true">)" : R"( enabled="false">)");
  append_number(out, port.number);
  out.append("</").append(name).append(">");
}

void put_ports(std::string& out, const model::PayloadView& payload) {
  put_port(out, "port", payload.port);
  put_port(out, "securePort", payload.secure_port);
}

template <typename Keep>
bool put_entries(std::string& out, std::span<const std::pair<std::string_view, std::string_view>> entries, Keep keep) {
  bool any = false;
  for (const auto& [key, value] : entries) {
    if (is_type_key(key) || key.empty() || !keep(key)) continue;
    out.push_back('<');
    const std::size_t name = out.size();
    append_xml_name(out, key);
    const std::size_t length = out.size() - name;
    out.push_back('>');
    append_xml_escaped(out, value);
    out.append("</");
    out.append(out, name, length);
    out.push_back('>');
    any = true;
  }
  return any;
}

template <typename Keep>
void put_metadata(std::string& out, std::span<const std::pair<std::string_view, std::string_view>> metadata,
                  Keep keep) {
  const std::size_t start = out.size();
  out.append("<metadata>");
  if (put_entries(out, metadata, keep)) {
    out.append("</metadata>");
    return;
  }
  out.resize(start);
  out.append(R"(<metadata class=")").append(empty_map_class).append(R"("/>)");
}

void put_data_center(std::string& out, const model::PayloadView& payload, Shape shape) {
  const std::string_view name = shown_data_center(payload.data_center);
  const bool amazon = name == "Amazon";
  out.append(R"(<dataCenterInfo class=")").append(amazon ? amazon_class : default_class).append(R"(">)");
  put(out, "name", name);
  if (amazon) {
    put_metadata(out, payload.data_center_metadata,
                 [shape](std::string_view key) { return shape == Shape::full || compact_keeps(key); });
  }
  out.append("</dataCenterInfo>");
}

void put_lease(std::string& out, const InstanceOut& instance) {
  out.append("<leaseInfo>");
  put(out, "renewalIntervalInSecs", std::min<std::int64_t>(instance.lease.interval_s, seconds_max));
  put(out, "durationInSecs", std::min<std::int64_t>(instance.lease.duration_s, seconds_max));
  put(out, "registrationTimestamp", instance.registered_ms);
  put(out, "lastRenewalTimestamp", instance.renewed_ms);
  put(out, "evictionTimestamp", instance.evicted_ms);
  put(out, "serviceUpTimestamp", instance.up_since_ms);
  out.append("</leaseInfo>");
}

}  // namespace

void write_full(std::string& out, const InstanceOut& instance) {
  const model::PayloadView& payload = *instance.payload;
  out.append("<instance>");
  if (const auto id = shown_id(payload, instance.id)) put(out, "instanceId", *id);
  put(out, "hostName", shown_host_name(payload));
  put(out, "app", instance.app);
  put(out, "ipAddr", payload.address);
  put_optional(out, "sid", shown_text(payload, OptionalText::sid, payload.sid));
  put(out, "status", model::to_string(instance.status));
  put(out, "overriddenstatus", model::to_string(instance.overridden));
  put_ports(out, payload);
  put(out, "countryId", payload.country_id);
  put_data_center(out, payload, Shape::full);
  put_lease(out, instance);
  put_metadata(out, instance.metadata, [](std::string_view) { return true; });
  put_optional(out, "appGroupName", shown_text(payload, OptionalText::app_group, payload.app_group));
  put_optional(out, "homePageUrl", shown_text(payload, OptionalText::home_page_url, payload.home_page_url));
  put_optional(out, "statusPageUrl", shown_text(payload, OptionalText::status_page_url, payload.status_page_url));
  put_optional(out, "healthCheckUrl", shown_text(payload, OptionalText::health_check_url, payload.health_check_url));
  put_optional(out, "secureHealthCheckUrl",
               shown_text(payload, OptionalText::secure_health_check_url, payload.secure_health_check_url));
  put_optional(out, "vipAddress", shown_text(payload, OptionalText::vip_address, payload.vip_address));
  put_optional(out, "secureVipAddress",
               shown_text(payload, OptionalText::secure_vip_address, payload.secure_vip_address));
  put(out, "isCoordinatingDiscoveryServer", std::string_view(instance.coordinating ? "true" : "false"));
  put(out, "lastUpdatedTimestamp", instance.updated_ms);
  put(out, "lastDirtyTimestamp", instance.dirty_ms);
  put_if_any(out, "actionType", instance.action);
  put_optional(out, "asgName", shown_text(payload, OptionalText::asg_name, payload.asg_name));
  out.append("</instance>");
}

void write_compact(std::string& out, const InstanceOut& instance) {
  const model::PayloadView& payload = *instance.payload;
  out.append("<instance>");
  if (const auto id = shown_id(payload, instance.id)) put(out, "instanceId", *id);
  put(out, "app", instance.app);
  put(out, "ipAddr", payload.address);
  put_optional(out, "vipAddress", shown_text(payload, OptionalText::vip_address, payload.vip_address));
  put_optional(out, "secureVipAddress",
               shown_text(payload, OptionalText::secure_vip_address, payload.secure_vip_address));
  put_data_center(out, payload, Shape::compact);
  put(out, "hostName", shown_host_name(payload));
  put(out, "status", model::to_string(instance.status));
  put(out, "lastUpdatedTimestamp", instance.updated_ms);
  put_if_any(out, "actionType", instance.action);
  put_optional(out, "asgName", shown_text(payload, OptionalText::asg_name, payload.asg_name));
  put_ports(out, payload);
  out.append("</instance>");
}

void put_version_and_hash(std::string& out, std::string_view version, std::string_view hash) {
  put(out, "versions__delta", version);
  put(out, "apps__hashcode", hash);
}

}  // namespace muster::eureka::xml
