#include <algorithm>
#include <catch2/catch.hpp>
#include <numeric>
#include <optional>

#include "tests/sim/apis.hpp"
#include "tests/sim/scenario_fleet.hpp"

namespace muster::sim {
namespace {

enum Delivery { register_first, renew, status, metadata, cancel, register_late, register_new };
constexpr int deliveries = 7;
constexpr core::Incarnation first_incarnation = 1'000'000, second_incarnation = 2'000'000;

/// What the rules expect for one key: the listed incarnation, and the newest cancelled one.
struct Expected {
  Api api = Api::native;
  core::Incarnation live = 0;  ///< 0 if the instance is not listed
  core::Incarnation fenced = 0;

  /// After a cancel, the Eureka API accepts every registration as a new incarnation. The native API accepts only later
  /// incarnations.
  void registers(core::Incarnation incarnation) {
    if (refuses(incarnation) || incarnation < live) return;
    live = api == Api::eureka ? std::max(incarnation, fenced + 1) : incarnation;
  }
  bool refuses(core::Incarnation incarnation) const { return api == Api::native && live == 0 && incarnation <= fenced; }

  void cancels() {
    if (live == 0) return;
    // A native cancel removes only the incarnation that it names. A cancel of the Eureka API removes any incarnation.
    if (api == Api::native && live > first_incarnation) return;
    fenced = live;
    live = 0;
  }
};

core::Command command_of(Delivery delivery, Api api, const core::Key& key) {
  const auto dirty = [api](core::Incarnation incarnation) {
    return api == Api::eureka ? std::optional(static_cast<std::int64_t>(incarnation)) : std::nullopt;
  };
  const auto native_incarnation = [api](core::Incarnation incarnation) {
    return api == Api::native ? std::optional(incarnation) : std::nullopt;
  };
  const core::Incarnation incarnation = delivery == register_new ? second_incarnation : first_incarnation;
  switch (delivery) {
    case register_first:
    case register_late:
    case register_new: {
      core::Register command = registration(key);
      command.rules = registration_rules(api);
      command.incarnation = native_incarnation(incarnation);
      command.dirty_ms = dirty(incarnation);
      return command;
    }
    case renew:
      return core::Renew{key, dirty(first_incarnation), renewal_rules(api)};
    case status:
      if (api == Api::native) return core::SetStatus{key, model::Status::down, first_incarnation};
      return core::SetOverride{
          key, model::Status::down, "", "", std::nullopt, dirty(first_incarnation), override_kind(api)};
    case metadata:
      return core::PatchMetadata{key, {{"color", "blue"}}};
    case cancel:
      return core::Cancel{key, native_incarnation(first_incarnation)};
  }
  return core::ReadInstance{key};
}

/// The listed incarnation; 0 if the instance is not listed.
core::Incarnation listed(core::Node& node, const core::Key& key) {
  core::Incarnation incarnation = 0;
  if (const core::ServiceViewPtr view = node.service(key.service))
    view->for_each([&](const core::EntryPtr& entry) { incarnation = entry->record.registration->incarnation; });
  return incarnation;
}

std::string describe(const std::array<int, deliveries>& order) {
  static const char* names[] = {"register", "renew", "status", "metadata", "cancel", "late register", "new register"};
  std::string text;
  for (int delivery : order) text += std::string(text.empty() ? "" : ", ") + names[delivery];
  return text;
}

/// Sends the requests to a new node in this order. Returns an empty string if the node followed the rules.
std::string play(const std::array<int, deliveries>& order, Api api) {
  core::Now now{Time(1h), SimClock::epoch_ms};
  core::Node node(default_settings(), now, 1);
  const core::Key key{"orders", "1"};
  const auto caller = std::make_shared<core::Caller>(core::Caller{"10.0.0.1", ""});
  Expected expected{api};
  core::RequestId id = 0;
  for (int each : order) {
    const auto delivery = static_cast<Delivery>(each);
    now.monotonic += 10ms;
    now.wall_ms += 10;
    const core::Effects effects = node.handle(core::Request{++id, caller, command_of(delivery, api, key)}, now);
    if (delivery == cancel) expected.cancels();
    if (delivery == register_first || delivery == register_late) {
      if (expected.refuses(first_incarnation) != (effects.replies.front().outcome.result == core::Result::cancelled))
        return describe(order) + ": only a registration of a cancelled incarnation may be answered as cancelled";
      expected.registers(first_incarnation);
    }
    if (delivery == register_new) expected.registers(second_incarnation);
    const core::Incarnation shown = listed(node, key);
    // In the Eureka API an equal registration changes nothing, so the listed incarnation may have the older timestamp.
    const bool right = api == Api::native ? shown == expected.live : (shown != 0) == (expected.live != 0);
    if (!right)
      return describe(order) + ": incarnation " + std::to_string(shown) + " is listed, not " +
             std::to_string(expected.live);
  }
  return {};
}

}  // namespace

// Goal: a cancel blocks late requests of the cancelled incarnation, but not the next incarnation. Method: take the
// requests of one incarnation, its cancel, a late copy of its registration, and the registration of the next
// incarnation. Send them in every possible order, through both APIs.
TEST_CASE("a cancel raced by late writes gives the same result in every order") {
  const Api api = GENERATE(Api::native, Api::eureka);
  std::array<int, deliveries> order{};
  std::iota(order.begin(), order.end(), 0);
  int played = 0;
  do {
    const std::string failure = play(order, api);
    if (!failure.empty()) FAIL(failure);
    ++played;
  } while (std::next_permutation(order.begin(), order.end()));
  CHECK(played == 5040);
}

// Goal: a cancel stays in force after the next incarnation has expired. Method: cancel incarnation 1, register 2 and
// let it expire. Then the late registration of 1 arrives.
TEST_CASE("a cancelled incarnation stays fenced after the next one expired") {
  World world(WorldOptions{});
  const core::Key key{"orders", "1"};
  core::Register first = registration(key, {1, 2});
  first.incarnation = first_incarnation;
  core::Register second = first;
  second.incarnation = second_incarnation;
  world.ask(first);
  world.ask(core::Cancel{key, first_incarnation});
  world.ask(second);
  world.run_for(5s);
  REQUIRE_FALSE(world.lists(key));
  CHECK(world.ask(first).result == core::Result::cancelled);
  CHECK_FALSE(world.lists(key));
  CHECK(world.ask(second).result == core::Result::created);  // it was evicted, not cancelled, so it may come back
}

// Goal: a registration after a cancel that names no incarnation is a new incarnation.
TEST_CASE("a registration without an incarnation after a cancel is a new incarnation") {
  World world(WorldOptions{});
  const core::Key key{"orders", "1"};
  core::Register far_ahead = registration(key);
  far_ahead.incarnation = model::incarnation_max - 1;
  world.ask(far_ahead);
  world.ask(core::Cancel{key});
  CHECK(world.ask(far_ahead).result == core::Result::cancelled);
  CHECK(world.ask(registration(key)).result == core::Result::created);
  CHECK(world.lists(key));
}

// Goal: a registration with an older dirty timestamp is ignored for a minute, as a late copy. Later it is accepted,
// because the client's clock may have been set back.
TEST_CASE("an older dirty timestamp is ignored within 60 seconds only") {
  World world(WorldOptions{});
  const core::Key key{"orders", "1"};
  core::Register newer = registration(key, {30, 300});
  newer.rules = registration_rules(Api::eureka);
  newer.dirty_ms = 2'000'000;
  core::Register older = newer;
  older.dirty_ms = 1'000'000;
  older.reported = model::Status::down;
  world.ask(newer);
  world.run_for(59s);
  CHECK(world.ask(older).result == core::Result::ignored_as_late);
  CHECK(world.visible(key) == model::Status::up);
  world.run_for(2s);
  CHECK(world.ask(older).result == core::Result::ok);
  CHECK(world.visible(key) == model::Status::down);
}

// Goal: a registration that differs only in its timestamps renews the lease. Revision, hash and delta stay the same.
TEST_CASE("an equal registration changes nothing") {
  World world(WorldOptions{});
  const core::Key key{"orders", "1"};
  core::Register command = registration(key);
  const Api api = GENERATE(Api::native, Api::eureka);
  command.rules = registration_rules(api);
  if (api == Api::eureka) command.dirty_ms = 1'000'000;
  world.ask(command);
  const core::ServiceViewPtr before = world.core().service("orders");
  const std::uint64_t revision = world.core().registry()->revision;
  for (int i = 1; i <= 5; ++i) {
    world.run_for(20s);
    if (api == Api::eureka) command.dirty_ms = 1'000'000 + i;
    CHECK(world.ask(command).result == core::Result::unchanged);
  }
  CHECK(world.core().service("orders")->revision == before->revision);
  CHECK(world.core().service("orders")->hash == before->hash);
  CHECK(world.core().registry()->revision == revision);
  CHECK(world.lists(key));
}

}  // namespace muster::sim
