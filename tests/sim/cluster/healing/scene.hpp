#pragma once

#include <catch2/catch.hpp>

#include <optional>
#include <string>

#include "tests/sim/cluster/healing/readers/native.hpp"
#include "tests/sim/cluster/healing/trial.hpp"
#include "tests/sim/cluster/healing/writers/requests.hpp"

namespace muster::sim::healing {

/// A site for a test that chooses the node of each request.
struct Scene {
  static ClusterOptions usual_options() {
    ClusterOptions options = quick_cluster(3);
    options.settings.tombstone_retention = 600s;
    return options;
  }

  explicit Scene(const ClusterOptions& options = usual_options(), const ApiOptions& apis = {})
      : site(options, apis, nullptr) {
    run_for(1s);
  }

  void run_for(Time span) { site.cluster().run_for(span); }
  Reply send(std::size_t node, const Call& call) {
    std::optional<Reply> reply;
    client.move_to(node);
    client.send(call, [&](const Reply& got) { reply = got; }, 3s);
    while (!reply) run_for(20ms);
    return *reply;
  }

  void add(std::size_t node, const Instance& instance) {
    started_ms = SimClock().wall_ms(site.now());
    REQUIRE(send(node, registration_of(instance, started_ms)).ok());
  }
  void remove(std::size_t node, const Instance& instance) {
    REQUIRE(send(node, deregistration_of(instance, started_ms)).ok());
  }
  void set(std::size_t node, const Instance& instance, Part part, int value = 1) {
    REQUIRE(send(node, setting_of(instance, part, value)).ok());
  }

  void cut_off(std::size_t node) {
    for (const std::size_t other : site.cluster().members()) site.cluster().cut_both(node, other);
  }

  /// Heals the network. Returns the status and weight of the instance, which all nodes must agree on.
  std::string healed(const Instance& instance) {
    site.cluster().heal_all();
    run_for(4s);
    std::set<std::string> shown;
    for (const std::size_t node : site.cluster().members()) {
      const Reply reply =
          send(node, {Port::main, "GET", "/v1/services/" + instance.service + "/instances/" + instance.id()});
      const Json found(reply.body);
      shown.insert(found["status"].text() + ' ' +
                   std::to_string(static_cast<int>(found["metadata"]["weight"].number(usual_weight))));
    }
    REQUIRE(shown.size() == 1);
    return *shown.begin();
  }

  Site site;
  Client client{site, Instance().host};
  std::int64_t started_ms = 0;
};

}  // namespace muster::sim::healing
