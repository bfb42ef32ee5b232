#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "proto/consul/service.hpp"
#include "proto/model/limits.hpp"
#include "proto/model/record.hpp"

// Between Consul's services and muster's instances. What an instance has no field for is kept in metadata whose keys
// begin with "consul-". Consul reserves these keys, and its readers do not get them.
namespace muster::consul {

/// The metadata with Service::node.
inline constexpr std::string_view node_key = "consul-node";

/// The name under which a service is stored. A slash becomes `@@`, as in the arguments of the command.
std::string service_key_of(std::string_view name);
/// Consul's ids are unique only on one host, so the id of the instance is ID@ADDRESS.
model::Key key_of(const Service& service);

/// Gives the address and the hosts of the checks the form in which they are stored. Precondition: there is an address.
/// A check of `localhost` goes to the address, unless `keeps_loopback` is set.
void normalize(Service& service, bool keeps_loopback);

/// Whether the id is NAME or NAME-PORT, which libraries give to the instance on every host.
bool has_default_id(const Service& service);

/// Precondition: the service is normalized.
std::optional<model::FieldError> to_instance(const Service& service, const model::InstanceLimits& limits,
                                             model::Instance& out);

/// An instance of any API. `overrides` is null to get it as it was registered.
Service service_of(const model::Key& key, std::string_view payload, const model::MetadataOverrides* overrides);

}  // namespace muster::consul
