#include "client/sync/kubernetes/labels.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <string_view>
#include <utility>
#include <vector>

#include "proto/model/ascii.hpp"
#include "proto/model/limits.hpp"

namespace muster::sync::kubernetes {
namespace {

constexpr unsigned pod_weight_max = 10'000;  // as in muster
constexpr std::string_view metadata_prefix = "muster/meta.";
/// Slices get only the labels of their Service, and these keys must change together with the slices.
constexpr std::array<std::string_view, 5> keys_only_for_labels{"muster/import", "muster/name", "muster/address",
                                                               "muster/port", "muster/secure-port"};
// The default limits of muster, less the room for the keys that muster-sync adds.
constexpr model::InstanceLimits default_limits;
constexpr std::size_t described_keys_max = default_limits.metadata_entries - 16;
constexpr std::size_t described_bytes_max = default_limits.metadata_bytes - 2048;

Error wrong_label(const std::string& why) {
  return {ErrorKind::invalid, why};
}

/// One number may be a port of both TCP and UDP.
const Port* find_port(const std::vector<Port>& ports, const std::string& wanted) {
  const Port* found = nullptr;
  for (const Port& port : ports) {
    const bool matches = port.name == wanted || std::to_string(port.number) == wanted;
    if (matches && (found == nullptr || !found->is_tcp)) found = &port;
  }
  return found;
}

Result<const Port*> port_of_label(const Object& object, const std::string& label) {
  const std::string wanted = value_in(object.labels, label);
  const Port* found = wanted.empty() ? nullptr : find_port(object.ports, wanted);
  if (wanted.empty() || found != nullptr) return found;
  std::string choices;
  for (const Port& port : object.ports) {
    choices += choices.empty() ? "; the ports to choose from are " : ", ";
    choices += std::to_string(port.number);
    if (!port.name.empty()) choices += " (" + port.name + ")";
  }
  return wrong_label("it has no port " + wanted + ", which the label " + label + " names" + choices);
}

/// The order of the ports says nothing, since a slice need not have that of its Service.
const NamedPort* usual_port_in(const std::vector<NamedPort>& ports) {
  if (ports.size() == 1) return &ports.front();
  for (const char* name : {"http", "https", "grpc"})
    if (const auto found = std::ranges::find(ports, name, &NamedPort::name); found != ports.end()) return &*found;
  return nullptr;
}

void use_port(const NamedPort& port, Entry& entry) {
  entry.port = port.number;
  entry.secure = port.secure;
}

/// A slice lacks a port whose `targetPort` is a name that its pods do not have. Such a port gets the number 0.
std::vector<NamedPort> tcp_ports_of(const Object& object, const Object* service) {
  std::vector<NamedPort> ports;
  for (const Port& port : object.ports)
    if (port.is_tcp) ports.push_back({port.name, port.number, port.secure});
  if (ports.empty() || service == nullptr) return ports;
  // While a port is being renamed, the two objects disagree, and the pods lack nothing.
  const auto is_in_service = [&](const NamedPort& port) {
    return std::ranges::count(service->ports, port.name, &Port::name) != 0;
  };
  if (!std::ranges::all_of(ports, is_in_service)) return ports;
  for (const Port& port : service->ports) {
    if (port.is_tcp && std::ranges::count(ports, port.name, &NamedPort::name) == 0)
      ports.push_back({.name = port.name, .secure = port.secure});
  }
  return ports;
}

/// `secure` is the port of the label `muster/secure-port`, or null.
Result<void> offer_ports(std::vector<NamedPort> ports, const Port* secure, Entry& entry) {
  if (ports.empty()) return wrong_label("its Service has no TCP port");
  if (secure != nullptr)
    std::erase_if(ports, [&](const NamedPort& port) { return port.secure || port.number == secure->number; });
  if (const NamedPort* usual = usual_port_in(ports)) {
    use_port(*usual, entry);
    entry.offer.usual_port = usual->name;
  }
  // Copies that have only the secure port must not move to a new one that may be for metrics.
  if (secure != nullptr && entry.offer.usual_port != "http" && entry.offer.usual_port != "grpc") {
    ports.push_back({secure->name, secure->number, true});
    if (entry.port == 0 && entry.offer.usual_port.empty()) use_port(ports.back(), entry);
  }
  entry.offer.ports = std::move(ports);
  return {};
}

bool is_weight(const std::string& text) {
  unsigned weight = 0;
  const char* end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, weight);
  return read.ec == std::errc() && read.ptr == end && weight <= pod_weight_max;
}

/// Returns the key of the metadata that a label or annotation sets.
Result<std::string> metadata_key_of(const std::string& label) {
  if (label == "muster/tags") return std::string("consul-tags");
  if (label == "muster/zone" || label == "muster/weight") return label.substr(label.find('/') + 1);
  if (!label.starts_with(metadata_prefix)) return wrong_label(label + " is not a key that muster-sync knows");
  std::string key = label.substr(metadata_prefix.size());
  if (key == "weight" || key == "zone") return wrong_label("write muster/" + key + " in place of " + label);
  for (const char* reserved : {"muster-", "kubernetes-", "consul-", "nacos-"})
    if (key.starts_with(reserved))
      return wrong_label(label + " is not allowed: muster sets the keys " + reserved + "*");
  return key;
}

struct Description {
  Labels metadata = {};
  std::size_t bytes = 0;  ///< of that metadata
  std::vector<std::string> unclear_keys = {};
  std::vector<std::string> mistakes = {};
};

/// Returns what is wrong with the value, or nothing.
std::string fault_of_value(const std::string& key, const std::string& value, const Description& so_far) {
  if (key == "weight" && !is_weight(value))
    return "must be a whole number from 0 to 10000, not '" + value.substr(0, 20) + "'";
  const std::size_t bytes_max = key == "zone" ? default_limits.field_bytes : default_limits.metadata_value_bytes;
  if (value.size() > bytes_max) return "is longer than " + std::to_string(bytes_max) + " bytes";
  if (so_far.metadata.size() < described_keys_max && so_far.bytes + key.size() + value.size() <= described_bytes_max)
    return {};
  return "makes the metadata larger than " + std::to_string(described_keys_max) + " keys or " +
         std::to_string(described_bytes_max) + " bytes";
}

Description description_of(const Object& object, const Object* service) {
  // A Service outranks its slices, which change later. An annotation outranks a label, since it can say more.
  Labels all;
  for (const Object* one : {service, &object}) {
    if (one == nullptr) continue;
    all.insert(one->annotations.begin(), one->annotations.end());
    all.insert(one->labels.begin(), one->labels.end());
  }
  Description out;
  // Backwards, so that the zone, the weight and the tags get their room before `muster/meta.KEY`.
  for (auto one = all.rbegin(); one != all.rend(); ++one) {
    const std::string& label = one->first;
    if (std::ranges::count(keys_only_for_labels, std::string_view(label)) != 0) continue;
    const auto key = metadata_key_of(label);
    if (!key) out.mistakes.push_back(key.error().message);
    // Annotations written as a block of YAML end with a line break.
    const std::string value(model::trimmed(one->second, model::white_space));
    if (!key || (value.empty() && !label.starts_with(metadata_prefix))) continue;
    if (const std::string fault = fault_of_value(*key, value, out); !fault.empty()) {
      out.mistakes.push_back(std::string(label).append(" ").append(fault));
      if (out.unclear_keys.size() < described_keys_max) out.unclear_keys.push_back(*key);
      continue;
    }
    out.metadata[*key] = value;
    out.bytes += key->size() + value.size();
  }
  return out;
}

}  // namespace

std::string value_in(const Labels& labels, const std::string& key) {
  const auto found = labels.find(key);
  return found == labels.end() ? std::string() : found->second;
}

Result<void> set_ports(const Object& object, const Object* service, Entry& entry) {
  const auto named = port_of_label(object, "muster/port"), secure = port_of_label(object, "muster/secure-port");
  if (!named) return named.error();
  if (!secure) return secure.error();
  if (*secure != nullptr) entry.details.second_port = (*secure)->number;
  if (*named == nullptr) return offer_ports(tcp_ports_of(object, service), *secure, entry);
  use_port(**named, entry);
  if (entry.port == entry.details.second_port) {
    entry.secure = true;
    entry.details.second_port = 0;
  } else if (entry.secure && *secure != nullptr) {
    return wrong_label("beside muster/secure-port, the label muster/port must name a port without TLS");
  }
  return {};
}

void set_metadata(const Object& object, const Object* service, Entry& entry) {
  Description description = description_of(object, service);
  entry.metadata.merge(description.metadata);
  entry.offer.unclear_keys = std::move(description.unclear_keys);
}

std::vector<std::string> mistakes_in(const Object& object) {
  std::vector<std::string> mistakes = description_of(object, nullptr).mistakes;
  for (const auto& [key, value] : object.annotations) {
    if (std::ranges::count(keys_only_for_labels, std::string_view(key)) != 0 && value_in(object.labels, key) != value)
      mistakes.push_back(key + " must be a label, not an annotation");
  }
  return mistakes;
}

}  // namespace muster::sync::kubernetes
