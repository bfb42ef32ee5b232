#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "proto/model/check.hpp"
#include "proto/model/instance.hpp"

// The values of Consul's API. What it calls a service is an instance.
namespace muster::consul {

struct Weights {
  static constexpr std::uint32_t max = 65'535;

  std::uint32_t passing = 1;
  std::uint32_t warning = 1;

  bool operator==(const Weights&) const = default;
};

/// A further address of a service. Some frameworks keep the URL of each of their protocols in one.
struct TaggedAddress {
  std::string tag;
  std::string address = {};
  std::uint16_t port = 0;

  bool operator==(const TaggedAddress&) const = default;
};

struct Locality {
  std::string region;
  std::string zone;

  bool operator==(const Locality&) const = default;
};

struct Service {
  std::string name;
  std::string id;
  std::string address;  ///< an IP address or a host name
  std::string url;      ///< the Address as it was given, if it has a scheme or a port beside the host
  std::string node;     ///< only if it was registered in the catalog
  std::uint16_t port = 0;
  std::vector<std::string> tags;
  std::vector<TaggedAddress> tagged_addresses;
  model::Metadata meta;
  Weights weights;
  Locality locality;
  bool enables_tag_override = false;
  std::vector<model::Check> checks;
  /// The address that has registered it, which stands for Consul's agent. Empty for an instance of another API.
  std::string agent;
  std::string loopback;           ///< the caller's own address, if `agent` is that of the node's host in its place
  bool has_agent_in_key = false;  ///< another host has the same id at its own loopback

  // A node of the catalog exists only in its services, so each has these. Earlier releases did not store them.
  std::string node_address = {};
  bool follows_node = false;                  ///< it has given no address of its own
  std::vector<std::string> node_checks = {};  ///< the ids of those `checks` that all services of the node have

  const std::string& shown_address() const { return url.empty() ? address : url; }
  const std::string& node_name() const { return node.empty() ? address : node; }
  bool operator==(const Service&) const = default;
};

/// A check of the catalog that has only a status is stored as a TTL that never runs out.
inline bool is_endless_ttl(const model::Check& check) {
  return check.kind == model::CheckKind::ttl && check.interval_s == model::Check::span_max_s;
}

inline constexpr std::string_view passing = "passing", warning = "warning", critical = "critical";

/// A check as readers see it.
struct Health {
  std::string id;
  std::string name;
  std::string_view status;
  std::string_view type;
  std::string notes = {};
  std::string output = {};
};

/// An instance as readers see it.
struct Listed {
  Service service;
  std::string node_address;
  std::vector<Health> health;
};

}  // namespace muster::consul
