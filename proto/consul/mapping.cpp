#include "proto/consul/mapping.hpp"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "proto/model/ascii.hpp"
#include "proto/model/endpoint.hpp"
#include "proto/model/ip_address.hpp"
#include "proto/model/number.hpp"
#include "proto/model/peer_address.hpp"
#include "proto/model/service_name.hpp"
#include "proto/model/tags.hpp"
#include "proto/model/url_parts.hpp"

namespace muster::consul {
namespace {

constexpr std::string_view reserved_prefix = "consul-";
constexpr std::string_view id_key = "consul-id", name_key = "consul-name", agent_key = "consul-agent";
/// The agent of a caller over loopback. `agent_key` then has the address of loopback.
constexpr std::string_view agent_host_key = "consul-agent-host";
constexpr std::string_view url_key = "consul-url", region_key = "consul-region";
constexpr std::string_view tag_override_key = "consul-tag-override";
constexpr std::string_view node_address_key = "consul-node-address", follows_node_key = "consul-follows-node";
constexpr std::string_view node_checks_key = "consul-node-checks";  // a JSON array
constexpr std::string_view weights_key = "consul-weights";          // "PASSING WARNING"
/// A JSON array of texts, with the tag, the address and the port of each.
constexpr std::string_view addresses_key = "consul-addresses";
/// The metadata `weight` is this many times Consul's weight.
constexpr std::uint32_t weight_factor = 100, scaled_weight_max = 10'000;

std::string scaled_weight_of(const Weights& weights) {
  return std::to_string(std::min(weights.passing * weight_factor, scaled_weight_max));
}

std::string addresses_text(const std::vector<TaggedAddress>& all) {
  std::vector<std::string> texts;
  for (const TaggedAddress& one : all) texts.insert(texts.end(), {one.tag, one.address, std::to_string(one.port)});
  return model::tags_text(texts);
}

std::vector<TaggedAddress> read_addresses(std::string_view text) {
  const std::vector<std::string> texts = model::read_tags(text);
  std::vector<TaggedAddress> out;
  for (std::size_t at = 0; at + 2 < texts.size(); at += 3)
    out.push_back(
        {texts[at], texts[at + 1], static_cast<std::uint16_t>(model::leading_number<std::uint32_t>(texts[at + 2], 0))});
  return out;
}

std::optional<model::FieldError> check_names(const Service& service, const model::InstanceLimits& limits) {
  const model::Key key = key_of(service);
  const std::string spelled = model::name_without_slashes(service.name);
  for (const std::string* name : {&spelled, &key.service})
    if (const auto error = model::check_service_name(*name, limits))
      return model::FieldError{"Name", error->message, error->too_large, error->setting};
  if (const auto error = model::check_instance_id(key.id, limits))
    return model::FieldError{"ID", error->message, error->too_large, error->setting};
  const auto address = model::parse_ip_address(service.address);
  if (address ? model::is_unspecified(*address)
              : !model::is_request_text(service.address) || service.address.find_first_of(":/@") != std::string::npos)
    return model::FieldError{
        "Address",
        "must be an IP address or a host name that callers can connect to, or a URL of one without a password"};
  for (const auto& entry : service.meta)
    if (entry.first.starts_with(reserved_prefix)) return model::FieldError{"Meta", "keys must not begin with consul-"};
  return std::nullopt;
}

std::optional<model::FieldError> store_checks(const Service& service, model::Instance& out) {
  std::vector<model::Check> checks = service.checks;
  if (checks.size() > model::checks_max)
    return model::FieldError{"Checks", "may have at most " + std::to_string(model::checks_max) + " items"};
  for (model::Check& check : checks) {
    if (std::ranges::count(checks, check.id, &model::Check::id) > 1)
      return model::FieldError{"CheckID", "must differ for each check"};
    check.resolve = !model::parse_ip_address(service.address);
    // A gRPC check of a port with this metadata has TLS. No other mark of the port overrules GRPCUseTLS.
    const bool has_tls =
        check.tls || std::ranges::count(service.meta, model::Metadata::value_type("secure", "true")) > 0;
    if (check.kind == model::CheckKind::grpc && out.secure_port.enabled && !has_tls)
      check.options.transport = model::CheckOptions::Transport::plain;
  }
  if (checks.empty()) checks.emplace_back();
  out.checks = std::move(checks);
  if (model::fit_into_payload(out.checks)) return std::nullopt;
  return model::FieldError{"Checks", "may have at most " + std::to_string(model::checks_bytes_max) + " bytes"};
}

/// All tags are one value of the metadata, and some frameworks have a long tag for each method. So only the limit of
/// the whole metadata applies to them.
std::optional<model::FieldError> check_sizes(model::Instance instance, const model::InstanceLimits& limits) {
  std::size_t bytes = 0;
  for (auto& entry : instance.metadata) {
    bytes += entry.first.size() + entry.second.size();
    if (entry.first == model::tags_key) entry.second.clear();
  }
  if (bytes <= limits.metadata_bytes) return model::check_instance(instance, limits);
  return model::FieldError{"Tags",
                           "and Meta may have " + std::to_string(limits.metadata_bytes) +
                               " bytes together; an operator can raise instance.metadata_bytes",
                           true, "instance.metadata_bytes"};
}

/// A check of localhost goes to another address, but servers choose their site and their redirects by this header. With
/// TLS, it would contradict the name in the handshake.
void keep_host_header(model::Check& check) {
  const auto is_host = [](const std::string& line) { return model::to_lower(line).starts_with("host:"); };
  if (check.kind != model::CheckKind::http || std::ranges::any_of(check.headers, is_host)) return;
  check.headers.push_back("Host: " + model::host_in_url(check.host) +
                          (check.port == 80 ? "" : ":" + std::to_string(check.port)));
}

using MetadataByKey = std::map<std::string_view, std::string_view>;

std::string_view value_or(const MetadataByKey& entries, std::string_view key, std::string_view otherwise) {
  const auto found = entries.find(key);
  return found == entries.end() ? otherwise : found->second;
}

/// Removes the metadata `weight` if it only repeats the result.
Weights take_weights(MetadataByKey& entries, bool follows_metadata) {
  const std::string_view text = value_or(entries, weights_key, "1 1"), scaled = value_or(entries, "weight", "");
  Weights out{model::leading_number<std::uint32_t>(text, 1),
              model::leading_number<std::uint32_t>(text.substr(text.find(' ') + 1), 1)};
  if (out.passing != 1 && scaled == scaled_weight_of(out))
    entries.erase("weight");
  else if (follows_metadata)
    out.passing =
        (std::min(model::leading_number<std::uint32_t>(scaled, weight_factor), scaled_weight_max) + weight_factor / 2) /
        weight_factor;
  out.passing = std::clamp(out.passing, 1U, Weights::max);
  return out;
}

/// The removal of a check leaves the metadata as it is, so that may name checks that are gone.
void read_node(const MetadataByKey& entries, Service& out) {
  out.node = value_or(entries, node_key, "");
  if (out.node.empty()) return;
  out.node_address = value_or(entries, node_address_key, "");
  out.follows_node = entries.contains(follows_node_key);
  out.node_checks = model::read_tags(value_or(entries, node_checks_key, ""));
  std::erase_if(out.node_checks,
                [&](const std::string& id) { return std::ranges::count(out.checks, id, &model::Check::id) == 0; });
}

}  // namespace

std::string service_key_of(std::string_view name) {
  return model::service_key(model::name_without_slashes(name));
}

bool has_default_id(const Service& service) {
  return model::equal_ignoring_case(service.id, service.name) ||
         model::equal_ignoring_case(service.id, service.name + "-" + std::to_string(service.port));
}

model::Key key_of(const Service& service) {
  return {service_key_of(service.name),
          service.id + "@" + service.address + (service.has_agent_in_key ? "@" + service.agent : "")};
}

void normalize(Service& service, bool keeps_loopback) {
  const auto shortest = [](std::string& host) {
    host = std::string(model::without_brackets(host));
    const auto address = model::parse_ip_address(host);
    if (address) host = model::to_string(*address);
    return address;
  };
  if (!shortest(service.address) && service.address.find_first_of(":/") != std::string::npos) {
    service.url = service.address;
    if (const auto url = model::split_url(service.url); url && url->user_info.empty() && !url->host.empty())
      shortest(service.address = url->host);
  }
  for (model::Check& check : service.checks) {
    // Consul's agent runs on the host of the service.
    const auto address = shortest(check.host);
    const bool names_loopback =
        check.host == "127.0.0.1" || check.host == "::1" || model::equal_ignoring_case(check.host, "localhost");
    const bool is_local = names_loopback || (address && model::is_unspecified(*address));
    if (names_loopback && check.host != service.address) keep_host_header(check);
    if (check.options.verifies && names_loopback && check.options.verified_name.empty())
      check.options.verified_name = check.host;
    if (is_local && !keeps_loopback) check.host.clear();
    if (is_local && keeps_loopback && check.host != "::1") check.host = "127.0.0.1";
    if (model::equal_ignoring_case(check.host, service.address)) check.host.clear();
  }
}

std::optional<model::FieldError> to_instance(const Service& service, const model::InstanceLimits& limits,
                                             model::Instance& out) {
  if (auto error = check_names(service, limits)) return error;
  const std::string name = service_key_of(service.name);
  const MetadataByKey given(service.meta.begin(), service.meta.end());
  out.native = true;
  out.host_name = out.address = service.address;
  out.vip_address = out.secure_vip_address = name;
  out.port = out.secure_port = {};
  out.zone = service.locality.zone;
  const bool is_secure =
      model::is_marked_secure(service.meta, service.tags) || model::to_lower(service.url).starts_with("https://");
  (is_secure ? out.secure_port : out.port) = {service.port, service.port != 0};
  out.metadata = service.meta;
  out.metadata.emplace_back(id_key, service.id);
  if (name != service.name) out.metadata.emplace_back(name_key, service.name);
  const std::string& caller = service.loopback.empty() ? service.agent : service.loopback;
  if (caller != service.address) out.metadata.emplace_back(agent_key, caller);
  if (caller != service.agent) out.metadata.emplace_back(agent_host_key, service.agent);
  if (!service.url.empty()) out.metadata.emplace_back(url_key, service.url);
  if (!service.node.empty()) out.metadata.emplace_back(node_key, service.node);
  if (!service.node_address.empty()) out.metadata.emplace_back(node_address_key, service.node_address);
  if (service.follows_node) out.metadata.emplace_back(follows_node_key, "true");
  if (!service.node_checks.empty()) out.metadata.emplace_back(node_checks_key, model::tags_text(service.node_checks));
  if (!service.locality.region.empty()) out.metadata.emplace_back(region_key, service.locality.region);
  if (service.enables_tag_override) out.metadata.emplace_back(tag_override_key, "true");
  if (!service.tags.empty()) out.metadata.emplace_back(model::tags_key, model::tags_text(service.tags));
  if (!service.tagged_addresses.empty())
    out.metadata.emplace_back(addresses_key, addresses_text(service.tagged_addresses));
  if (const Weights& weights = service.weights; weights != Weights{}) {
    out.metadata.emplace_back(weights_key, std::to_string(weights.passing) + " " + std::to_string(weights.warning));
    if (weights.passing != 1 && !given.contains("weight"))
      out.metadata.emplace_back("weight", scaled_weight_of(weights));
  }
  if (auto error = check_sizes(out, limits)) return error;
  return store_checks(service, out);
}

Service service_of(const model::Key& key, std::string_view payload, const model::MetadataOverrides* overrides) {
  thread_local model::PayloadView view;
  model::unpack(payload, view);
  MetadataByKey entries(view.metadata.begin(), view.metadata.end());
  Service out;
  out.id = value_or(entries, id_key, "");
  const std::string agent_host(value_or(entries, agent_host_key, ""));
  const std::string usual_id = out.id + "@" + std::string(view.host_name);
  out.has_agent_in_key = !agent_host.empty() && key.id == usual_id + "@" + agent_host;
  // Other APIs can copy the metadata.
  const bool is_own = !view.checks.empty() && (key.id == usual_id || out.has_agent_in_key);
  const std::string_view spelled = value_or(entries, name_key, "");
  out.name = !spelled.empty() && service_key_of(spelled) == key.service ? spelled : key.service;
  const model::Endpoint endpoint = model::endpoint_of(view);
  out.address = is_own ? view.host_name : endpoint.host;
  out.port = endpoint.port;
  if (is_own) {
    out.url = value_or(entries, url_key, "");
    out.locality = {std::string(value_or(entries, region_key, "")), std::string(view.zone)};
    out.enables_tag_override = entries.contains(tag_override_key);
    out.agent = value_or(entries, agent_key, view.host_name);
    if (!agent_host.empty()) out.loopback = std::exchange(out.agent, agent_host);
    out.checks = view.checks.all();
    std::erase_if(out.checks, [](const model::Check& check) { return check.kind == model::CheckKind::none; });
    for (model::Check& check : out.checks) {  // store_checks() derives these
      check.resolve = false;
      if (check.kind == model::CheckKind::grpc) check.options.transport = model::CheckOptions::Transport::usual;
    }
    read_node(entries, out);
  } else {
    out.id = key.id;
    const std::string_view copied = value_or(entries, url_key, "");  // by muster-sync
    if (const auto url = model::split_url(copied); url && url->host == view.host_name) out.url = copied;
    if (endpoint.tls) entries.emplace("secure", "true");
    if (const std::string_view zone = model::effective_zone(view); !zone.empty()) entries["zone"] = zone;
  }
  const std::string_view registered_weight = value_or(entries, "weight", "");
  if (overrides != nullptr)
    for (const auto& [name, entry] : *overrides)
      entry.value ? void(entries[name] = *entry.value) : void(entries.erase(name));
  out.weights = take_weights(entries, !is_own || value_or(entries, "weight", "") != registered_weight);
  out.tags = model::read_tags(value_or(entries, model::tags_key, ""));
  out.tagged_addresses = read_addresses(value_or(entries, addresses_key, ""));
  for (const auto& [name, value] : entries)
    if (!name.starts_with(reserved_prefix)) out.meta.emplace_back(name, value);
  return out;
}

}  // namespace muster::consul
