#pragma once

#include <string_view>

#include "proto/consul/service.hpp"
#include "proto/v1/json_writer.hpp"

// Each function writes one JSON object of Consul's API. Nothing in them differs between the nodes of a cluster.
namespace muster::consul {

void write_node(v1::JsonWriter& out, const Listed& listed, std::string_view datacenter);
/// An item of agent/members.
void write_member(v1::JsonWriter& out, const Listed& listed, std::string_view datacenter);
void write_service(v1::JsonWriter& out, const Service& service, std::string_view datacenter);
void write_health(v1::JsonWriter& out, const Service& service, const Health& health);
/// An item of health/service.
void write_health_entry(v1::JsonWriter& out, const Listed& listed, std::string_view datacenter);
/// An item of catalog/service.
void write_catalog_entry(v1::JsonWriter& out, const Listed& listed, std::string_view datacenter);

}  // namespace muster::consul
