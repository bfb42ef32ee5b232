// Goal: an instance that an operator has cancelled returns if, and only if, it is restored within an hour. Method: a
// node and a clock that belong to the test.
#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include "client/cpp/src/registry/keeper.hpp"
#include "client/cpp/tests/registry/world.hpp"

namespace muster::registry::testing {

namespace {

using namespace std::chrono_literals;

HttpResponse gone(const std::string& replacement) {
  const Json document = {
      {"type", "urn:muster:problem:cancelled"}, {"next_incarnation", 6}, {"replacement", replacement}};
  return response(410, document.dump());
}

HttpResponse accepted_as(int incarnation) {
  const Json document = {{"incarnation", incarnation}, {"lease", {{"interval_s", 10}, {"duration_s", 30}}}};
  return response(201, document.dump());
}

/// A registration that a node has accepted. It renews every 7 s.
struct Restorable {
  Restorable() { run(1s); }

  static NewInstance instance() {
    NewInstance made;
    made.id = "x";
    made.address = "10.0.0.9";
    made.status = Status::up;
    return made;
  }

  /// Returns false if the task has ended.
  bool run(Duration length) {
    for (const Duration end = world.now + length; world.now < end;) {
      const auto wait = world.step(keeper);
      if (!wait) return false;
      world.now = std::min(world.now + *wait, end);
    }
    return true;
  }

  void cancel() {
    usual = gone("cancelled");
    run(10s);
    REQUIRE(keeper.state() == RegistrationState::cancelled);
    world.requests.clear();
    world.log.clear();
  }

  HttpResponse usual = accepted_as(5);
  HttpResponse to_return = accepted_as(6);
  World world{two_nodes(), [this](const HttpRequest& request) {
                if (request.tag != "*") return usual;
                if (to_return.status < 400) usual = response(204, "");
                return to_return;
              }};
  Keeper keeper{world.engine, "s", instance(), "{}", 5};
};

}  // namespace

TEST_CASE("a restored instance returns with its present status, even if its first return fails") {
  Restorable one;
  one.cancel();
  one.keeper.set_status(Status::down);
  one.usual = gone("restored");
  one.to_return = response(503, "");
  one.run(1min);
  CHECK(one.keeper.state() == RegistrationState::cancelled);
  CHECK(Json::parse(*one.world.requests.back().body) ==
        Json{{"address", "10.0.0.9"}, {"incarnation", 6}, {"status", "DOWN"}});
  one.to_return = accepted_as(6);
  CHECK(one.run(2h));
  CHECK(one.keeper.state() == RegistrationState::registered);
  CHECK(one.world.log == std::vector<std::string>{"x of s is registered again"});
  one.keeper.leave(0ms);
  CHECK_FALSE(one.run(1s));
  CHECK(one.world.requests.back().method == "DELETE");
  CHECK(one.world.requests.back().path == "/v1/services/s/instances/x?incarnation=6");
}

TEST_CASE("a cancel that is undone between two heartbeats never shows") {
  Restorable one;
  one.usual = gone("restored");
  one.run(10s);
  CHECK(one.keeper.state() == RegistrationState::registered);
  CHECK(one.keeper.info().incarnation == 6);
  CHECK(one.world.log == std::vector<std::string>{"x of s is registered again"});
}

TEST_CASE("without a restore, a cancelled instance only sends quiet heartbeats, for an hour") {
  for (const HttpResponse& answer :
       {gone("cancelled"), gone("left"), gone("registered"), problem(404, "unknown-instance"),
        problem(400, "invalid-field"), response(204, ""), response(401, ""), response(0, "")}) {
    INFO(answer.status << answer.body);
    Restorable one;
    one.cancel();
    one.usual = answer;
    CHECK(one.run(59min));
    CHECK_FALSE(one.run(1min));
    const std::size_t attempts = answer.status == 401 || answer.status == 0 ? 2 : 1;  // one for each node
    CHECK(one.world.requests.size() == attempts * (3600 / 7));
    CHECK(std::ranges::all_of(one.world.requests, [](const HttpRequest& request) {
      return request.path == "/v1/services/s/instances/x/renew?incarnation=5";
    }));
    CHECK(one.keeper.state() == RegistrationState::cancelled);
    CHECK(one.world.log.empty());
  }
}

TEST_CASE("leaving ends the wait for a restore at once, without a request") {
  Restorable one;
  one.cancel();
  one.usual = gone("restored");
  one.keeper.leave(1min);
  CHECK_FALSE(one.world.step(one.keeper));
  CHECK(one.world.requests.empty());
  CHECK(one.keeper.cancelled());
}

}  // namespace muster::registry::testing
