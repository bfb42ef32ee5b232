#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <catch2/catch.hpp>

#include "server/api/eureka/client_rules.hpp"
#include "server/core/node.hpp"

// A node on a clock that the test moves, and short forms of its commands.
namespace muster::core::test {

using namespace std::chrono_literals;
using api::eureka::registration_rules;
using api::eureka::renewal_rules;

struct World {
  static constexpr WallMs start_ms = 1'800'000'000'000;
  Now now{1000s, start_ms};
  Node node;
  std::vector<Change> conflicts;

  explicit World(Settings settings = {}) : node(settings, now, 7) {}

  Outcome send(Command command, const std::string& from = {}) {
    const CallerPtr caller = from.empty() ? nullptr : std::make_shared<const Caller>(Caller{from});
    Effects effects = node.handle(Request{1, caller, std::move(command)}, now);
    REQUIRE(effects.replies.size() == 1);
    for (Change& change : effects.changes)
      if (change.cause == Cause::conflict) conflicts.push_back(std::move(change));
    return std::move(effects.replies.front().outcome);
  }

  std::vector<Change> pass(Monotonic time) {
    std::vector<Change> changes;
    const Monotonic until = now.monotonic + time;
    while (now.monotonic < until) {
      const Monotonic step = std::min<Monotonic>(50ms, until - now.monotonic);
      now.monotonic += step;
      now.wall_ms += step / 1ms;
      Effects effects = node.handle(Timer{}, now);
      for (Change& change : effects.changes) changes.push_back(std::move(change));
    }
    return changes;
  }

  Outcome read(const std::string& id) { return send(ReadInstance{{"orders", id}}); }
};

inline Register registration(const std::string& id) {
  Register command;
  command.key = {"orders", id};
  model::Instance instance;
  instance.address = instance.host_name = "10.0.0.1";
  instance.vip_address = "orders,orders-v2";
  command.payload = model::pack(instance);
  return command;
}

inline Register eureka(const std::string& id, std::int64_t dirty_ms) {
  Register command = registration(id);
  command.rules = registration_rules;
  command.dirty_ms = dirty_ms;
  return command;
}

inline SetOverride drain(const std::string& id) {
  SetOverride command;
  command.key = {"orders", id};
  command.reason = "deploy";
  return command;
}

}  // namespace muster::core::test
