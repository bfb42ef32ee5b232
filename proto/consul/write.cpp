#include "proto/consul/write.hpp"

#include <xxhash.h>

#include <string>

#include "proto/model/hex.hpp"
#include "proto/model/tags.hpp"

namespace muster::consul {
namespace {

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

void open_node(v1::JsonWriter& out, const Listed& listed, std::string_view datacenter) {
  const std::string &name = listed.service.node_name(), &address = listed.node_address;
  out.open_object().text("ID", node_id_of(name)).text("Node", name).text("Address", address);
  out.text("Datacenter", datacenter);
  out.key("TaggedAddresses").open_object().text("lan", address).text("wan", address).close_object();
}

}  // namespace

void write_node(v1::JsonWriter& out, const Listed& listed, std::string_view datacenter) {
  open_node(out, listed, datacenter);
  out.key("Meta").raw("{}").close_object();
}

void write_member(v1::JsonWriter& out, const Listed& listed, std::string_view datacenter) {
  constexpr unsigned alive = 1;
  out.open_object().text("Name", listed.service.node_name()).text("Addr", listed.node_address).count("Port", 0);
  out.key("Tags").open_object().text("role", "node").text("dc", datacenter).close_object();
  out.count("Status", alive).close_object();
}

void write_service(v1::JsonWriter& out, const Service& service, std::string_view datacenter) {
  out.open_object()
      .text("ID", service.id)
      .text("Service", service.name)
      .key("Tags")
      .raw(model::tags_text(service.tags));
  out.text("Address", service.shown_address()).count("Port", service.port);
  write_addresses(out, "TaggedAddresses", service);
  write_meta(out.key("Meta"), service.meta);
  write_weights(out.key("Weights"), service.weights);
  write_locality(out, "Locality", service.locality);
  out.boolean("EnableTagOverride", service.enables_tag_override).text("Datacenter", datacenter).close_object();
}

void write_health(v1::JsonWriter& out, const Service& service, const Health& health) {
  out.open_object().text("Node", service.node_name()).text("CheckID", health.id).text("Name", health.name);
  out.text("Status", health.status).text("Notes", health.notes).text("Output", health.output);
  out.text("ServiceID", service.id).text("ServiceName", service.name);
  out.key("ServiceTags").raw(model::tags_text(service.tags)).text("Type", health.type).close_object();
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
  open_node(out, listed, datacenter);
  out.key("NodeMeta").raw("{}").text("ServiceKind", "").text("ServiceID", service.id).text("ServiceName", service.name);
  out.key("ServiceTags").raw(model::tags_text(service.tags));
  out.text("ServiceAddress", service.shown_address()).count("ServicePort", service.port);
  write_addresses(out, "ServiceTaggedAddresses", service);
  write_meta(out.key("ServiceMeta"), service.meta);
  write_weights(out.key("ServiceWeights"), service.weights);
  write_locality(out, "ServiceLocality", service.locality);
  out.boolean("ServiceEnableTagOverride", service.enables_tag_override).close_object();
}

}  // namespace muster::consul
