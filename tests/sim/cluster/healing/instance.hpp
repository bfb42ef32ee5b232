#pragma once

#include <cstdint>
#include <string>

#include "tests/sim/cluster/healing/lists.hpp"

namespace muster::sim::healing {

/// How the nodes know that an instance lives.
enum class Proof : std::uint8_t { heartbeat, connection, check, ttl };

/// What one process registers.
struct Instance {
  Api api = Api::native;
  Proof proof = Proof::heartbeat;
  std::string service = "shop";
  std::string name = "a";  ///< the id that its client chooses; Nacos's clients choose none
  std::string address = "10.0.1.1";
  std::string port = "80";
  std::string host = address;  ///< from which it registers
  int weight = usual_weight;
  std::string team = {};  ///< the token of its process and its operators; empty at a site without tokens

  /// It stays registered until it is deregistered.
  bool is_durable() const { return proof == Proof::check || proof == Proof::ttl; }
  std::string endpoint() const { return address + ':' + port; }
  std::string id() const { return api == Api::nacos ? endpoint() : api == Api::consul ? name + '@' + address : name; }
  std::string key() const { return service + '/' + id(); }
};

/// What operators set for an instance. Each part has a number, or is `unset`.
enum class Part : std::uint8_t {
  weight,
  drain,  ///< without an owner
  drain_of_deploy,
  drain_of_hosts,
  eureka_status,
  nacos_offline,
  maintenance,
  host_maintenance,
};
inline constexpr int unset = -1;
/// The value for the drain of an owner that ends by itself.
inline constexpr int for_a_while = -2;

}  // namespace muster::sim::healing
