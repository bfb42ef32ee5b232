// Goal: clients of all languages select nodes and preserve instances in the same way. Method: the cases that all
// languages run, with a clock that the test moves.
#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include "client/cpp/src/registry/complete_settings.hpp"
#include "client/cpp/src/registry/finder.hpp"
#include "client/cpp/tests/registry/cases.hpp"
#include "client/cpp/tests/registry/world.hpp"

namespace muster::registry::testing {

namespace {

std::chrono::milliseconds milliseconds_in(const Case& step, const char* name, int otherwise = 0) {
  return std::chrono::milliseconds(step.value(name, otherwise));
}

void change_nodes(World& world, const Case& step) {
  NodeSet& nodes = world.engine.nodes;
  world.now += milliseconds_in(step, "advance_ms");
  for (int count = step.contains("failure") ? step.value("times", 1) : 0; count > 0; --count) {
    nodes.failed(step.at("failure"), world.now - milliseconds_in(step, "sent_ms_ago"), step.value("retry_after", ""));
  }
  if (step.contains("success")) nodes.succeeded(step.at("success"));
  if (step.contains("discover")) nodes.discover(step.at("discover"), step.value("sender", ""));
}

void check_nodes(World& world, const Case& step) {
  if (step.contains("request")) {
    const std::set<std::string> tried = step.value("tried", std::set<std::string>());
    const auto node = world.engine.nodes.next(tried, tried.size() == 2, false);
    CHECK((node ? Case(*node) : Case()) == step.at("request"));
  }
  const Nodes shown = world.engine.nodes.show();
  if (step.contains("order")) CHECK(Case(shown.order) == step.at("order"));
  if (step.contains("discovered")) CHECK(Case(shown.discovered) == step.at("discovered"));
  if (step.contains("quarantine_ms")) {
    Case left = Case::object();
    for (const auto& [url, time] : shown.quarantined) left[url] = time.count();
    CHECK(left == step.at("quarantine_ms"));
  }
}

/// Responds as the node. `registry` has what it knows.
HttpResponse respond(const Case& registry, const HttpRequest& request) {
  if (request.path.starts_with("/v1/events")) {
    Case events = Case::array();
    for (const Case& event : registry.value("home_events", Case::array())) {
      events.push_back({{"id", event[0]}, {"cause", event[1]}});
    }
    return response(200, Case({{"events", events}}).dump());
  }
  return registry.at("home").is_null() ? problem(404, "unknown-service") : list_of(registry.at("home"));
}

void check_list(World& world, Finder& finder, const Case& poll) {
  const List list = finder.front()->published().list(world.now);
  Case ids = Case::array();
  for (const Endpoint& one : list.endpoints()) ids.push_back(one.id);
  CHECK(ids == poll.at("list"));
  CHECK(Case(list.preserved()) == poll.value("preserved", Case::array()));
}

}  // namespace

TEST_CASE("node_selection: the order of nodes, quarantine and discovery") {
  each_case("node_selection", [](const Case& one, double random) {
    Settings settings;
    settings.client_id = one.value("client_id", "client-12");
    settings.nodes = one.value("nodes", std::vector<std::string>{"http://a:1", "http://b:1", "http://c:1"});
    apply(one, settings);
    World world(*complete(settings));
    world.random = random;
    for (const Case& step : one.at("steps")) {
      INFO(step.dump());
      change_nodes(world, step);
      check_nodes(world, step);
    }
  });
}

TEST_CASE("preservation: which responses become the list") {
  each_case("preservation", [](const Case& one, double random) {
    Settings settings = two_nodes();
    settings.poll = std::chrono::seconds(1);
    apply(one, settings);
    Case registry = Case::object();
    World world(settings, [&](const HttpRequest& request) { return respond(registry, request); });
    world.random = random;
    Finder finder(world.engine, std::make_shared<Front>("s"));
    for (const Case& poll : one.at("polls")) {
      INFO(poll.dump());
      registry.update(poll);
      for (int count = poll.value("times", 1); count > 0; --count) {
        world.now += milliseconds_in(poll, "after_ms", 1000);
        world.run(finder.poll());
        check_list(world, finder, poll);
      }
    }
  });
}

}  // namespace muster::registry::testing
