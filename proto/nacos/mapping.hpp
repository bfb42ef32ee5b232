#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "proto/model/limits.hpp"
#include "proto/model/record.hpp"
#include "proto/nacos/checker.hpp"
#include "proto/nacos/messages.hpp"
#include "proto/nacos/write.hpp"

// Translates between the names and instances of Nacos and those of the registry. docs/reference/nacos-api.md has the
// table.
namespace muster::nacos {

// Metadata that Nacos's clients do not see. The last three are only overrides.
inline constexpr std::string_view weight_key = "weight";  ///< they see it if the instance has registered it
inline constexpr std::string_view exact_weight_key = "nacos-weight";
inline constexpr std::string_view enabled_key = "nacos-enabled";
/// The instance had registered as enabled, so `nacos-enabled=true` does not overrule a later registration.
inline constexpr std::string_view was_enabled_key = "nacos-was-enabled";
inline constexpr std::string_view marked_keys_key = "nacos-keys";

/// The namespace and group whose services have their bare names in the registry.
struct SharedScope {
  std::string namespace_id{public_namespace};
  std::string group{default_group};
};

struct ServiceName {
  std::string spelled;  ///< `name` or `NAMESPACE@@GROUP@@name`, in the client's spelling
  std::string key;      ///< the same as model::service_key() returns it
};

OrFailure<ServiceName> service_name(const Names& names, const SharedScope& shared, const model::InstanceLimits& limits);

/// What ServiceName::spelled begins with for all services of a namespace and group. Empty for the shared scope.
std::string scope_prefix(const Names& names, const SharedScope& shared);
bool is_in_scope(std::string_view name, std::string_view prefix);
/// The name of a service for Nacos's clients: the last part, decoded.
std::string bare_name(std::string_view name);

/// The names that a ServiceName::spelled stands for. None if no client of Nacos can ask for it.
std::optional<Names> names_of(std::string_view spelled, const SharedScope& shared);

std::string instance_id(const Host& host);
/// Drops repeated hosts, and numbers those that would share an id. The numbers do not depend on the order in the batch.
void number_hosts(std::vector<Host>& batch);

struct MappedHost {
  std::string id;
  model::Instance instance;
  model::Status status = model::Status::up;
};

/// Also checks the host against the limits. `check` is that of its cluster, and counts only for a persistent host.
OrFailure<MappedHost> to_instance(Host host, const ServiceName& name, const model::InstanceLimits& limits,
                                  const model::Check& check = usual_check());

using MetadataChanges = std::map<std::string, std::optional<std::string>>;

/// Checks metadata that an operator sets for the instance `shown`, and returns it as a patch.
OrFailure<MetadataChanges> to_changes(model::Metadata metadata, const HostOut& shown,
                                      const model::InstanceLimits& limits);
/// Adds to a patch what gives the instance this weight.
void add_weight_changes(double weight, const HostOut& shown, MetadataChanges& changes);
/// The metadata `weight` for this weight of Nacos.
std::string scaled_weight(double weight);
/// The weight in the metadata `nacos-weight`.
double exact_weight(std::string_view text);

/// The lease of an instance that sends heartbeats, from its metadata. It ends when Nacos would mark the instance as
/// unhealthy, so that callers stop using it at the same time.
model::LeaseRequest heartbeat_lease(const model::Metadata& metadata);
/// How long after its last heartbeat Nacos would remove the instance, in seconds.
std::uint32_t removal_timeout_s(const model::Metadata& metadata);

/// The ServiceName::spelled with which an instance of the service `key` was registered. Empty if it came through
/// another API.
std::string_view spelling_of(const model::PayloadView& payload, std::string_view key);

/// Fills `out`, except for its health, with views into the arguments. The id is empty unless its client has chosen one.
/// `spelled` tells whether the instance has a spelling; if not, `zone` is its cluster.
void to_host(const model::PayloadView& payload, const model::MetadataOverrides* overrides, bool spelled,
             std::string_view zone, HostOut& out);

/// An instance of another API has named no cluster, so it is in the default one, and in that of its zone.
bool is_in_cluster(const HostOut& host, std::string_view cluster);
/// Whether it has the address, port and cluster of `address`.
bool is_at(const HostOut& host, const Host& address);

}  // namespace muster::nacos
