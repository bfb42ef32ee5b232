#pragma once

#include <string>
#include <utility>
#include <vector>

#include "tests/unit/core/node_world.hpp"

// A single node whose probes get their results from the test.
namespace muster::core::test {

inline Settings on_loopback() {
  Settings settings;
  settings.crash_detection.loopback = true;
  return settings;
}

struct Detecting {
  explicit Detecting(const Settings& settings = on_loopback()) : node(settings, now, 7) { pass(1s); }

  void handle(Event event) {
    Effects effects = node.handle(std::move(event), now);
    probes.insert(probes.end(), effects.probes.begin(), effects.probes.end());
    for (const Change& change : effects.changes) causes.push_back(change.cause);
  }
  void pass(Monotonic span) {
    for (const Monotonic until = now.monotonic + span; now.monotonic < until;) {
      now.monotonic += 100ms;
      now.wall_ms += 100;
      handle(Timer{});
    }
  }
  void command(Command command, const Caller& caller) {
    handle(Request{1, std::make_shared<const Caller>(caller), std::move(command)});
  }
  void add(const std::string& id, const Caller& caller, const std::string& address = "10.0.0.1",
           const std::string& service = "orders") {
    model::Instance registered;
    registered.host_name = registered.address = address;
    registered.port = {8080, true};
    Register command = registration(id);
    command.key.service = service;
    command.payload = model::pack(registered);
    this->command(std::move(command), caller);
  }
  /// Sends this result for all probes that wait for one, and returns their number.
  std::size_t respond(ProbeResult result) {
    const std::vector<Probe> waiting = std::exchange(probes, {});
    for (const Probe& probe : waiting) handle(Probed{probe.id, result});
    return waiting.size();
  }

  Now now{1000s, World::start_ms};
  Node node;
  std::vector<Probe> probes;
  std::vector<Cause> causes;
};

inline const Caller client{"10.0.0.1", {}, false, 5};

}  // namespace muster::core::test
