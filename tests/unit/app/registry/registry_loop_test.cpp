// Goal: the core is woken at the time that it requested, and callers get their responses. Method: the test uses a real
// event loop and a lease of two seconds.
#include <functional>
#include <memory>
#include <vector>

#include <boost/asio/post.hpp>
#include <catch2/catch.hpp>

#include "server/app/registry/registry_loop.hpp"

using namespace muster;
using namespace std::chrono_literals;

namespace {

core::Register registration(std::uint32_t interval_s, std::uint32_t duration_s) {
  core::Register command;
  command.key = {"orders", "a"};
  command.payload = model::pack({});
  command.lease = {interval_s, duration_s};
  return command;
}

core::Settings settings() {
  core::Settings out;
  out.origin = {1, 1};
  return out;
}

struct World {
  boost::asio::io_context loop{1};
  app::Log log{"error"};
  app::EventLog events{loop, log, /*events_max=*/100};
  app::RegistryLoop registry{loop, settings(), /*seed=*/1, events};

  core::Result run(core::Command command) {
    core::Result result = core::Result::unknown_preservation;
    registry.execute(std::make_shared<const core::Caller>(), std::move(command),
                     [&](core::Outcome outcome) { result = outcome.result; });
    return result;
  }
};

struct WokenFollower final : api::Follower {
  void on_changes(const std::vector<core::Change>& /*changes*/) override {}
  void on_time() override { ++calls; }
  int calls = 0;
};

}  // namespace

TEST_CASE("commands complete within the call, and views show them") {
  World world;
  CHECK(world.run(registration(30, 90)) == core::Result::created);
  CHECK(world.run(core::Renew{.key = {"orders", "a"}}) != core::Result::unknown_instance);
  CHECK(world.run(core::Renew{.key = {"orders", "b"}}) == core::Result::unknown_instance);
  CHECK(world.registry.services()->registry->size == 1);
  CHECK(world.events.counts()[static_cast<std::size_t>(core::Cause::registered)] == 1);
}

TEST_CASE("a completion may send the next command") {
  World world;
  core::Result second = core::Result::ok;
  world.registry.execute(std::make_shared<const core::Caller>(), registration(30, 90), [&](core::Outcome) {
    second = world.run(core::Cancel{.key = {"orders", "a"}});
  });
  CHECK(second == core::Result::ok);
  CHECK(world.registry.services()->registry->size == 0);
}

TEST_CASE("the timer evicts an instance that does not renew, without any request") {
  World world;
  world.run(registration(1, 2));
  const auto expired = [&] { return world.events.counts()[static_cast<std::size_t>(core::Cause::expired)]; };
  const auto began = std::chrono::steady_clock::now();
  while (expired() == 0 && std::chrono::steady_clock::now() - began < 60s) world.loop.run_one_for(60s);
  CHECK(expired() == 1);
  CHECK(std::chrono::steady_clock::now() - began >= 1900ms);
  CHECK(world.registry.services()->registry->size == 0);
}

TEST_CASE("a follower is woken once, in a later turn, and only for its last request") {
  World world;
  WokenFollower follower;
  auto subscription = world.registry.subscribe(follower, nullptr);
  const core::Monotonic now = world.registry.monotonic();
  subscription->wake_at(now + 1h);
  subscription->wake_at(now);
  subscription->wake_at(now);
  CHECK(follower.calls == 0);
  world.loop.poll();
  CHECK(follower.calls == 1);

  subscription->wake_at(now);
  subscription->wake_at(now + 1h);
  world.loop.poll();
  CHECK(follower.calls == 1);

  subscription->wake_at(now);
  subscription.reset();
  world.loop.poll();
  CHECK(follower.calls == 1);
}

TEST_CASE("a follower is woken although two busy writers ask for that again in each round") {
  World world;
  WokenFollower follower;
  const auto subscription = world.registry.subscribe(follower, nullptr);
  int turns = 0;
  std::function<void()> take_turn;
  take_turn = [&] {
    if (follower.calls > 0 || ++turns > 100) return;
    subscription->wake_at(world.registry.monotonic());
    boost::asio::post(world.loop, take_turn);
  };
  take_turn();
  take_turn();
  world.loop.poll();
  CHECK(follower.calls > 0);
  CHECK(turns < 10);
}
