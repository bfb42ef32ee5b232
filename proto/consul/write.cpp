#include "proto/consul/write.hpp"

#include <xxhash.h>

#include <array>
#include <span>
#include <string>

#include "proto/model/hex.hpp"
#include "proto/model/ip_address.hpp"
#include "proto/model/tags.hpp"

namespace muster::consul {
namespace {

constexpr std::string_view no_proxy = R"({"MeshGateway":{},"Expose":{}})";
/// Consul does not show what an agent's check does. Only agent/health has the fields of a definition, all empty.
constexpr std::string_view blank_definition =
    R"({"Interval":"0s","Timeout":"0s","DeregisterCriticalServiceAfter":"0s","HTTP":"","Header":null,"Method":"",)"
    R"("Body":"","TLSSkipVerify":false,"TCP":""})";
/// What Consul 1.7.3 says of its gossip, and of an agent that has not measured any distance.
constexpr std::string_view gossip_versions =
    R"("ProtocolMin":1,"ProtocolMax":5,"ProtocolCur":2,"DelegateMin":2,"DelegateMax":5,"DelegateCur":4)";
constexpr std::string_view unmeasured_coordinate =
    R"({"Vec":[0,0,0,0,0,0,0,0],"Error":1.5,"Adjustment":0,"Height":0.00001})";

void write_meta(v1::JsonWriter& out, const model::Metadata& meta) {
  out.open_object();
  for (const auto& [key, value] : meta) out.text(key, value);
  out.close_object();
}

void write_weights(v1::JsonWriter& out, const Weights& weights) {
  out.open_object().count("Passing", weights.passing).count("Warning", weights.warning).close_object();
}

void write_addresses(v1::JsonWriter& out, const char* key, const Service& service) {
  if (service.tagged_addresses.empty()) return;
  out.key(key).open_object();
  for (const TaggedAddress& one : service.tagged_addresses)
    out.key(one.tag).open_object().text("Address", one.address).count("Port", one.port).close_object();
  out.close_object();
}

void write_locality(v1::JsonWriter& out, const char* key, const Locality& locality) {
  if (locality != Locality{})
    out.key(key).open_object().text("Region", locality.region).text("Zone", locality.zone).close_object();
}

/// Has the form of a UUID. Traefik tells the instances with one id apart by it.
std::string node_id_of(std::string_view name) {
  const XXH128_hash_t hash = XXH3_128bits(name.data(), name.size());
  std::string out;
  model::append_hex(out, hash.high64, 16);
  model::append_hex(out, hash.low64, 16);
  for (const std::size_t at : {8U, 13U, 18U, 23U}) out.insert(at, 1, '-');
  return out;
}

/// The tags under which Consul repeats an IP address. A name has none.
std::span<const std::string_view> tags_of_family(const std::string& address) {
  static constexpr std::array<std::string_view, 2> v4{"lan_ipv4", "wan_ipv4"}, v6{"lan_ipv6", "wan_ipv6"};
  if (!model::parse_ip_address(address)) return {};
  return address.find(':') == std::string::npos ? v4 : v6;
}

/// Consul's agent adds these, so an external service has none.
void write_default_addresses(v1::JsonWriter& out, const char* key, const Service& service) {
  const auto tags = tags_of_family(service.shown_address());
  if (tags.empty() || !service.tagged_addresses.empty() || !service.node.empty()) return;
  out.key(key).open_object();
  for (const std::string_view tag : tags)
    out.key(tag).open_object().text("Address", service.address).count("Port", service.port).close_object();
  out.close_object();
}

/// Calls `open(writer)` for an open object, and adds its indexes. There is no log whose positions all nodes share. So
/// ModifyIndex is a hash of the object, which fits into a signed integer of 32 bits.
template <class Open>
void open_with_indexes(v1::JsonWriter& out, Open open) {
  thread_local std::string text;
  text.clear();
  v1::JsonWriter fields(text);
  open(fields);
  out.raw(text).count("CreateIndex", 1).count("ModifyIndex", (XXH3_64bits(text.data(), text.size()) >> 34) + 1);
}

void open_node(v1::JsonWriter& out, const Listed& listed, std::string_view datacenter) {
  const std::string &name = listed.service.node_name(), &address = listed.node_address;
  out.open_object().text("ID", node_id_of(name)).text("Node", name).text("Address", address);
  out.text("Datacenter", datacenter);
  out.key("TaggedAddresses").open_object().text("lan", address).text("wan", address);
  for (const std::string_view tag : tags_of_family(address)) out.text(tag, address);
  out.close_object();
}

void write_named_member(v1::JsonWriter& out, std::string_view name, std::string_view address,
                        std::string_view datacenter) {
  constexpr unsigned alive = 1;
  out.open_object().text("Name", name).text("Addr", address).count("Port", 0);
  out.key("Tags").open_object().text("role", "node").text("dc", datacenter).text("id", node_id_of(name));
  out.text("build", std::string(consul_version) + ":").text("segment", "").text("acls", "0");
  out.text("vsn", "2").text("vsn_min", "2").text("vsn_max", "3").close_object();
  out.count("Status", alive).raw(gossip_versions).close_object();
}

void write_check(v1::JsonWriter& out, const Service& service, const Health& health, std::string_view definition) {
  open_with_indexes(out, [&](v1::JsonWriter& fields) {
    fields.open_object().text("Node", service.node_name()).text("CheckID", health.id).text("Name", health.name);
    fields.text("Status", health.status).text("Notes", health.notes).text("Output", health.output);
    fields.text("ServiceID", service.id).text("ServiceName", service.name);
    fields.key("ServiceTags").raw(model::tags_text(service.tags)).text("Type", health.type);
  });
  out.key("Definition").raw(definition).close_object();
}

}  // namespace

void write_node(v1::JsonWriter& out, const Listed& listed, std::string_view datacenter) {
  open_with_indexes(out, [&](v1::JsonWriter& fields) {
    open_node(fields, listed, datacenter);
    fields.key("Meta").raw("{}");
  });
  out.close_object();
}

void write_member(v1::JsonWriter& out, const Listed& listed, std::string_view datacenter) {
  write_named_member(out, listed.service.node_name(), listed.node_address, datacenter);
}

void write_agent(v1::JsonWriter& out, const std::string& host, std::string_view datacenter,
                 std::string_view muster_version) {
  const auto open_configuration = [&](const char* key) -> v1::JsonWriter& {
    out.key(key).open_object().text("Datacenter", datacenter).text("NodeName", host).text("NodeID", node_id_of(host));
    return out.text("Revision", "").text("Version", consul_version);
  };
  out.open_object();
  open_configuration("Config").boolean("Server", false).text("MusterVersion", muster_version).close_object();
  open_configuration("DebugConfig").boolean("ServerMode", false).boolean("ConnectEnabled", false);
  out.text("BindAddr", host).text("AdvertiseAddrLAN", host).text("AdvertiseAddrWAN", host).close_object();
  write_named_member(out.key("Coord").raw(unmeasured_coordinate).key("Member"), host, host, datacenter);
  out.key("Stats").raw("{}").key("Meta").raw("{}").close_object();
}

void open_service(v1::JsonWriter& out, const Service& service, std::string_view datacenter) {
  out.open_object().text("ID", service.id).text("Service", service.name);
  out.key("Tags").raw(model::tags_text(service.tags));
  out.text("Address", service.shown_address()).count("Port", service.port);
  write_addresses(out, "TaggedAddresses", service);
  write_meta(out.key("Meta"), service.meta);
  write_weights(out.key("Weights"), service.weights);
  write_locality(out, "Locality", service.locality);
  out.boolean("EnableTagOverride", service.enables_tag_override).text("Datacenter", datacenter);
}

void write_service(v1::JsonWriter& out, const Service& service, std::string_view datacenter) {
  open_with_indexes(out, [&](v1::JsonWriter& fields) { open_service(fields, service, datacenter); });
  write_default_addresses(out, "TaggedAddresses", service);
  out.key("Proxy").raw(no_proxy).key("Connect").raw("{}").close_object();
}

void write_agent_service(v1::JsonWriter& out, const Service& service, std::string_view datacenter,
                         std::string_view content_hash) {
  open_service(out, service, datacenter);
  write_default_addresses(out, "TaggedAddresses", service);
  if (!content_hash.empty()) out.text("ContentHash", content_hash);
  out.close_object();
}

std::string content_hash_of(const Service& service) {
  std::string text, out;
  v1::JsonWriter fields(text);
  open_service(fields, service, {});
  model::append_hex(out, XXH3_64bits(text.data(), text.size()), 16);
  return out;
}

void write_health(v1::JsonWriter& out, const Service& service, const Health& health) {
  write_check(out, service, health, "{}");
}

void write_agent_health(v1::JsonWriter& out, const Listed& listed, std::string_view status,
                        std::string_view datacenter) {
  write_agent_service(out.open_object().text("AggregatedStatus", status).key("Service"), listed.service, datacenter);
  out.key("Checks").open_array();
  for (const Health& health : listed.health) write_check(out, listed.service, health, blank_definition);
  out.close_array().close_object();
}

void write_health_entry(v1::JsonWriter& out, const Listed& listed, std::string_view datacenter) {
  write_node(out.open_object().key("Node"), listed, datacenter);
  write_service(out.key("Service"), listed.service, datacenter);
  out.key("Checks").open_array();
  for (const Health& health : listed.health) write_health(out, listed.service, health);
  out.close_array().close_object();
}

void write_catalog_entry(v1::JsonWriter& out, const Listed& listed, std::string_view datacenter) {
  const Service& service = listed.service;
  open_with_indexes(out, [&](v1::JsonWriter& fields) {
    open_node(fields, listed, datacenter);
    fields.key("NodeMeta").raw("{}").text("ServiceKind", "").text("ServiceID", service.id);
    fields.text("ServiceName", service.name).key("ServiceTags").raw(model::tags_text(service.tags));
    fields.text("ServiceAddress", service.shown_address()).count("ServicePort", service.port);
    write_addresses(fields, "ServiceTaggedAddresses", service);
    write_meta(fields.key("ServiceMeta"), service.meta);
    write_weights(fields.key("ServiceWeights"), service.weights);
    write_locality(fields, "ServiceLocality", service.locality);
    fields.boolean("ServiceEnableTagOverride", service.enables_tag_override);
  });
  write_default_addresses(out, "ServiceTaggedAddresses", service);
  out.key("ServiceProxy").raw(no_proxy).key("ServiceConnect").raw("{}").close_object();
}

}  // namespace muster::consul
