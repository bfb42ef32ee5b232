#pragma once

#include <string>
#include <string_view>

#include "proto/consul/service.hpp"
#include "proto/v1/json_writer.hpp"

// Each function writes one JSON object of Consul's API. Nothing in them differs between the nodes of a cluster.
// The order of the fields matters to list_hash.hpp.
namespace muster::consul {

/// Programs compare it with the versions of Consul. The tests compare the responses with this one.
inline constexpr std::string_view consul_version = "1.7.3";

void write_node(v1::JsonWriter& out, const Listed& listed, std::string_view datacenter);
/// An item of agent/members.
void write_member(v1::JsonWriter& out, const Listed& listed, std::string_view datacenter);
/// agent/self, for a caller on this host.
void write_agent(v1::JsonWriter& out, const std::string& host, std::string_view datacenter,
                 std::string_view muster_version);
/// Writes the fields that a service has in all documents, and leaves the object open.
void open_service(v1::JsonWriter& out, const Service& service, std::string_view datacenter);
/// As the catalog has it.
void write_service(v1::JsonWriter& out, const Service& service, std::string_view datacenter);
/// As the routes under agent/ have it. Only agent/service/ID has a hash.
void write_agent_service(v1::JsonWriter& out, const Service& service, std::string_view datacenter,
                         std::string_view content_hash = {});
std::string content_hash_of(const Service& service);
void write_health(v1::JsonWriter& out, const Service& service, const Health& health);
/// An item of agent/health/service. `status` is the worst of its checks.
void write_agent_health(v1::JsonWriter& out, const Listed& listed, std::string_view status,
                        std::string_view datacenter);
/// An item of health/service.
void write_health_entry(v1::JsonWriter& out, const Listed& listed, std::string_view datacenter);
/// An item of catalog/service.
void write_catalog_entry(v1::JsonWriter& out, const Listed& listed, std::string_view datacenter);

}  // namespace muster::consul
