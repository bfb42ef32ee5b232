#include "proto/nacos/mapping.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

#include "proto/model/ascii.hpp"
#include "proto/model/endpoint.hpp"
#include "proto/model/reserve_threshold.hpp"
#include "proto/model/service_name.hpp"
#include "proto/model/sorting.hpp"
#include "proto/nacos/read.hpp"

namespace muster::nacos {
namespace {

/// The metadata that the mapping adds. It follows the client's own entries, and begins with the spelling.
constexpr std::string_view spelling_key = "nacos-name";
constexpr std::string_view own_id_key = "nacos-instance-id";
/// Spring Cloud Alibaba's mark for a port with TLS.
constexpr std::string_view secure_key = "secure";

constexpr double usual_weight = 100;  // of muster's clients; that of Nacos is 1

constexpr std::array<std::pair<char, std::string_view>, 4> name_escapes{
    {{'/', "%2F"}, {'\\', "%5C"}, {'%', "%25"}, {'@', "%40"}}};

/// An '@' next to a separator would make the parts ambiguous.
void append_name_part(std::string& out, std::string_view part, bool beside_separator) {
  for (std::size_t at = 0; at < part.size(); ++at) {
    const auto* escape = std::ranges::find(name_escapes, part[at], &std::pair<char, std::string_view>::first);
    const bool at_edge = beside_separator && (at == 0 || at + 1 == part.size());
    if (escape == name_escapes.end() || (part[at] == '@' && !at_edge))
      out.push_back(part[at]);
    else
      out.append(escape->second);
  }
}

template <class Entries>
auto find_entry(Entries& entries, std::string_view key) {
  return std::find_if(entries.begin(), entries.end(), [key](const auto& entry) { return entry.first == key; });
}

bool is_of_mapping(std::string_view key) {
  return key == spelling_key || key == exact_weight_key || key == enabled_key || key == marked_keys_key ||
         key == own_id_key || key == was_enabled_key;
}

/// Orders the entries, so that equal maps give equal payloads. Drops repeated keys, and those of the mapping: a client
/// may register what it has read elsewhere.
void normalize(model::Metadata& metadata) {
  std::erase_if(metadata, [](const auto& entry) { return is_of_mapping(entry.first); });
  if (metadata.size() < 2) return;
  std::reverse(metadata.begin(), metadata.end());
  std::stable_sort(metadata.begin(), metadata.end(), [](const auto& a, const auto& b) { return a.first < b.first; });
  const auto same_key = [](const auto& a, const auto& b) { return a.first == b.first; };
  metadata.erase(std::unique(metadata.begin(), metadata.end(), same_key), metadata.end());
}

double seconds_in(const model::Metadata& metadata, std::string_view key, double usual) {
  constexpr double longest_s = 1e6;
  const auto entry = find_entry(metadata, key);
  const double ms = entry == metadata.end() ? 0 : parse_number(entry->second).value_or(0);
  return ms > 0 ? std::clamp(ms / 1000, 1.0, longest_s) : usual;
}

void add_weight(model::Metadata& metadata, double weight) {
  if (weight == 1) return;
  metadata.emplace_back(exact_weight_key, weight_text(weight));
  if (find_entry(metadata, weight_key) == metadata.end()) metadata.emplace_back(weight_key, scaled_weight(weight));
}

/// The weight for Nacos that the metadata `weight` stands for.
double unscaled_weight(std::string_view text) {
  const double weight = parse_number(text).value_or(usual_weight);
  return (weight < 0 ? 1 : std::min(weight, weight_max)) / usual_weight;
}

/// An override of the exact weight counts only until `weight` is changed through another API.
void override_weight(const model::MetadataOverrides& overrides, std::optional<std::string_view> registered,
                     HostOut& out) {
  const auto scaled = overrides.find(weight_key), exact = overrides.find(exact_weight_key);
  if (scaled == overrides.end()) return;
  const std::string text = scaled->second.value.value_or("");
  const bool is_exact =
      exact != overrides.end() && exact->second.value && scaled_weight(exact_weight(*exact->second.value)) == text;
  if (!is_exact && scaled->second.value == registered) return;
  out.weight = is_exact ? exact_weight(*exact->second.value) : unscaled_weight(text);
  out.weight_is_scaled = !is_exact;
}

std::optional<Failure> check_times(const model::Metadata& metadata) {
  for (const auto& [key, value] : metadata)
    if ((key == beat_interval_key || key == beat_timeout_key || key == delete_timeout_key) && !parse_number(value))
      return Failure{Code::invalid, "metadata." + key + " must be a number of milliseconds"};
  return std::nullopt;
}

std::optional<Failure> check_address_and_cluster(const Host& host) {
  if (host.ip.empty()) return Failure{Code::invalid, "ip is missing"};
  if (host.ip.find(' ') != std::string::npos) return Failure{Code::invalid, "ip must not contain blanks"};
  if (std::ranges::count(host.ip, ':') == 1 || host.ip.find("]:") != std::string::npos)
    return Failure{Code::invalid, "ip must be an address or a host name, without a port"};
  if (host.cluster.find(',') != std::string::npos)
    return Failure{Code::invalid, "clusterName must not contain a comma"};
  return std::nullopt;
}

Failure invalid_instance(const model::FieldError& error) {
  const std::string field = error.field == "host_name" ? "ip" : error.field == "zone" ? "clusterName" : error.field;
  return {Code::invalid, field + ' ' + error.message + (error.too_large ? " (the settings instance.*)" : ""),
          Detail::none, error.setting};
}

}  // namespace

std::string scope_prefix(const Names& names, const SharedScope& shared) {
  std::string out;
  if (names.namespace_id == shared.namespace_id && names.group == shared.group) return out;
  for (const std::string* part : {&names.namespace_id, &names.group}) {
    append_name_part(out, *part, /*beside_separator=*/true);
    out.append(separator);
  }
  return out;
}

OrFailure<ServiceName> service_name(const Names& names, const SharedScope& shared,
                                    const model::InstanceLimits& limits) {
  if (names.service.empty()) return Failure{Code::invalid, "serviceName is missing", Detail::missing_parameter};
  for (const std::string* part : {&names.namespace_id, &names.group, &names.service})
    if (part->find(separator) != std::string::npos)
      return Failure{Code::invalid, "the name of a namespace, group or service must not contain @@"};
  ServiceName out{scope_prefix(names, shared), {}};
  append_name_part(out.spelled, names.service, /*beside_separator=*/!out.spelled.empty());
  auto error = model::check_service_name(out.spelled, limits);
  if (!error) {
    out.key = model::service_key(out.spelled);
    if (out.key.size() > out.spelled.size()) error = model::check_service_name(out.key, limits);
  }
  if (!error) return out;
  return Failure{Code::invalid,
                 "serviceName, with its namespace and group, " + error->message +
                     (error->too_large ? " (instance.service_name_bytes)" : ""),
                 Detail::none, error->setting};
}

bool is_in_scope(std::string_view name, std::string_view prefix) {
  return name.size() > prefix.size() && name.starts_with(prefix) &&
         name.find(separator, prefix.size()) == std::string_view::npos;
}

std::string bare_name(std::string_view name) {
  if (const std::size_t at = name.rfind(separator); at != std::string_view::npos)
    name.remove_prefix(at + separator.size());
  std::string out;
  while (!name.empty()) {
    const auto* escape = std::ranges::find_if(name_escapes, [&](const auto& each) {
      return model::equal_ignoring_case(name.substr(0, each.second.size()), each.second);
    });
    const bool escaped = escape != name_escapes.end();
    out.push_back(escaped ? escape->first : name.front());
    name.remove_prefix(escaped ? escape->second.size() : 1);
  }
  return out;
}

std::optional<Names> names_of(std::string_view spelled, const SharedScope& shared) {
  const std::size_t first = spelled.find(separator), last = spelled.rfind(separator);
  if (first == std::string_view::npos) return Names{shared.namespace_id, shared.group, bare_name(spelled)};
  const std::size_t group = first + separator.size();
  if (last <= group || spelled.find(separator, group) != last) return std::nullopt;
  return Names{bare_name(spelled.substr(0, first)), bare_name(spelled.substr(group, last - group)), bare_name(spelled)};
}

std::string instance_id(const Host& host) {
  const bool needs_brackets = host.ip.find(':') != std::string::npos && !host.ip.starts_with('[');
  std::string id = needs_brackets ? '[' + host.ip + ']' : host.ip;
  id.append(":").append(std::to_string(host.port));
  if (host.number > 1) id.append("~").append(std::to_string(host.number));
  if (!host.cluster.empty() && host.cluster != default_cluster) id.append(":").append(host.cluster);
  return id;
}

void number_hosts(std::vector<Host>& batch) {
  if (batch.size() < 2) return;
  for (Host& host : batch) {
    normalize(host.metadata);
    if (host.cluster == default_cluster) host.cluster.clear();
  }
  model::stable_sort(batch);
  batch.erase(std::unique(batch.begin(), batch.end()), batch.end());
  std::map<std::string, unsigned> counts;
  for (Host& host : batch) host.number = ++counts[instance_id(host)];
}

OrFailure<MappedHost> to_instance(Host host, const ServiceName& name, const model::InstanceLimits& limits,
                                  const model::Check& check) {
  if (auto failure = check_address_and_cluster(host)) return std::move(*failure);
  if (host.weight < 0) return Failure{Code::invalid, "weight must not be negative"};
  if (auto failure = check_times(host.metadata)) return std::move(*failure);
  const bool is_checked = !host.ephemeral && check.is_run();
  if (is_checked && host.port == 0 && check.port == 0)
    return Failure{Code::invalid, "port must not be 0, since the nodes connect to a persistent instance"};
  if (is_checked && !model::is_request_text(host.ip))
    return Failure{Code::invalid, "ip must be an address, or a host name of visible ASCII characters"};
  MappedHost out;
  out.id = instance_id(host);
  if (!host.healthy && !is_checked) out.status = model::Status::down;
  if (!host.enabled) out.status = model::Status::out_of_service;

  model::Instance& instance = out.instance;
  instance.native = true;  // the Eureka API must complete its fields
  // Over HTTP, Java's client picks a node at random for each request. No response tells of an isolation.
  instance.node_choice = model::NodeChoice::any;
  instance.host_name = host.ip;
  instance.address = std::move(host.ip);
  if (!host.ephemeral) {
    CheckedHost stored = checked_host(check, instance.host_name, host.healthy);
    instance.checks = {std::move(stored.check)};
    instance.address = std::move(stored.address);
  }
  if (host.cluster != default_cluster) instance.zone = std::move(host.cluster);
  instance.vip_address = instance.secure_vip_address = name.spelled;
  instance.metadata = std::move(host.metadata);
  normalize(instance.metadata);
  instance.port = instance.secure_port = {};
  (model::is_marked_secure(instance.metadata) ? instance.secure_port : instance.port) = {host.port, host.port != 0};
  instance.metadata.emplace_back(spelling_key, name.spelled);
  if (!host.own_id.empty() && host.own_id != out.id) instance.metadata.emplace_back(own_id_key, std::move(host.own_id));
  add_weight(instance.metadata, std::min(host.weight, weight_max));

  if (const auto error = model::check_instance(instance, limits)) return invalid_instance(*error);
  if (auto error = model::check_instance_id(out.id, limits)) {
    error->field = "the id of the instance, IP:PORT:CLUSTER,";
    return invalid_instance(*error);
  }
  return out;
}

std::string scaled_weight(double weight) {
  const double scaled = weight == 0 ? 0 : std::clamp(std::round(weight * usual_weight), 1.0, weight_max);
  return std::to_string(static_cast<int>(scaled));
}

double exact_weight(std::string_view text) {
  return std::clamp(parse_number(text).value_or(1), 0.0, weight_max);
}

/// Clients repeat all that they have registered. Overrides of `weight` and `zone` would then change more than metadata.
OrFailure<MetadataChanges> to_changes(model::Metadata metadata, const HostOut& shown,
                                      const model::InstanceLimits& limits) {
  if (auto failure = check_times(metadata)) return std::move(*failure);
  normalize(metadata);
  MetadataChanges out;
  for (const auto& [key, value] : metadata) {
    if (const auto error = model::check_metadata_entry(key, value, limits)) return invalid_instance(*error);
    if (const auto error = model::check_reserve_threshold(key, value)) return invalid_instance(*error);
    const auto entry = find_entry(shown.metadata, key);
    const bool repeats = entry != shown.metadata.end() && entry->second == value;
    if (!repeats || (key != weight_key && key != "zone")) out.emplace(key, value);
  }
  return out;
}

void add_weight_changes(double weight, const HostOut& shown, MetadataChanges& changes) {
  const bool is_visible = !shown.of_nacos || find_entry(shown.metadata, weight_key) != shown.metadata.end();
  if (is_visible && weight == shown.weight) return;
  changes.emplace(weight_key, scaled_weight(weight));
  changes.emplace(exact_weight_key, weight_text(weight));
}

model::LeaseRequest heartbeat_lease(const model::Metadata& metadata) {
  const double end = std::ceil(seconds_in(metadata, beat_timeout_key, 15));
  return {static_cast<std::uint32_t>(seconds_in(metadata, beat_interval_key, 5)),
          std::min(static_cast<std::uint32_t>(end), removal_timeout_s(metadata))};
}

std::uint32_t removal_timeout_s(const model::Metadata& metadata) {
  return static_cast<std::uint32_t>(std::ceil(seconds_in(metadata, delete_timeout_key, 30)));
}

std::string_view spelling_of(const model::PayloadView& payload, std::string_view key) {
  const auto entry = find_entry(payload.metadata, spelling_key);
  return entry != payload.metadata.end() && model::service_key(entry->second) == key ? entry->second : "";
}

void to_host(const model::PayloadView& payload, const model::MetadataOverrides* overrides, bool spelled,
             std::string_view zone, HostOut& out) {
  const model::Endpoint endpoint = model::endpoint_of(payload);
  out.id = {};
  out.checks = payload.checks;
  // The address of a persistent instance may be what its name resolves to.
  const bool shows_name = endpoint.host == payload.host_name || (spelled && !out.checks.empty());
  out.ip = shows_name || payload.address.empty() ? payload.host_name : payload.address;
  out.port = endpoint.tls ? endpoint.port : payload.port.number;
  out.cluster = spelled ? payload.zone : zone;
  if (out.cluster.empty()) out.cluster = default_cluster;
  out.weight = 1;
  out.of_nacos = spelled;
  out.weight_is_scaled = !spelled;
  out.metadata.clear();
  std::optional<std::string_view> registered_weight;
  bool added = false, hides_weight = spelled;  // unless the client has registered that key
  for (const auto& [key, value] : payload.metadata) {
    added = added || (spelled && key == spelling_key);
    if (key == weight_key) registered_weight = value, hides_weight = added;
    if (spelled && key == exact_weight_key)
      out.weight = exact_weight(value);
    else if (added && key == own_id_key)
      out.id = value;
    else if (!(added && (key == spelling_key || key == weight_key)))
      out.metadata.emplace_back(key, value);
  }
  if (!spelled && registered_weight) out.weight = unscaled_weight(*registered_weight);
  if (overrides != nullptr) {
    override_weight(*overrides, registered_weight, out);
    for (const auto& [key, change] : *overrides) {
      if (is_of_mapping(key) || (key == weight_key && hides_weight)) continue;
      if (const auto entry = find_entry(out.metadata, key); entry != out.metadata.end()) out.metadata.erase(entry);
      if (change.value) out.metadata.emplace_back(key, *change.value);
    }
  }
  if (endpoint.tls && find_entry(out.metadata, secure_key) == out.metadata.end())
    out.metadata.emplace_back(secure_key, "true");
}

bool is_in_cluster(const HostOut& host, std::string_view cluster) {
  return host.cluster == cluster || (!host.of_nacos && cluster == default_cluster);
}

bool is_at(const HostOut& host, const Host& address) {
  return host.port == address.port && host.ip == address.ip &&
         is_in_cluster(host, address.cluster.empty() ? default_cluster : std::string_view(address.cluster));
}

}  // namespace muster::nacos
