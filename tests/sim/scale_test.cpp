#include <catch2/catch.hpp>

#include <chrono>

#include "server/core/node.hpp"
#include "tests/sim/apis.hpp"
#include "tests/sim/client.hpp"
#include "tests/sim/clock.hpp"
#include "tests/sim/world.hpp"

namespace muster::sim {
namespace {

#ifdef MUSTER_WITH_ASAN
constexpr std::size_t crowd_max = 200'000;  // a million need too much memory and time with ASan
#else
constexpr std::size_t crowd_max = 1'000'000;
#endif

/// A node without clients or a network: the test calls it directly.
class Crowd {
 public:
  explicit Crowd(std::size_t size) : size_(size), node_(settings(), now(), 1) {
    for (std::size_t i = 0; i < size_; ++i) {
      core::Register command;
      command.key = key(i);
      command.payload = payload_;
      command.lease = {10, 100};
      ask(std::move(command));
    }
  }

  void renew(std::size_t from, std::size_t to) {
    for (std::size_t i = from; i < to; ++i) ask(core::Renew{key(i), std::nullopt, renewal_rules(Api::native)});
  }

  /// Lets time pass, and wakes the node every 100 ms. Returns the number of evictions.
  std::size_t pass(Time span) {
    std::size_t evicted = 0;
    for (const Time end = time_ + span; time_ < end;) {
      time_ += 100ms;
      evicted += node_.handle(core::Timer{}, now()).changes.size();
    }
    return evicted;
  }

 private:
  static core::Settings settings() {
    core::Settings settings = default_settings();
    settings.self_preservation.enabled = false;
    return settings;
  }

  core::Key key(std::size_t i) const { return {"service-" + std::to_string(i % 100), std::to_string(i)}; }
  core::Now now() const { return {time_, SimClock::epoch_ms + time_.count() / 1000}; }
  void ask(core::Command command) { node_.handle(core::Request{1, caller_, std::move(command)}, now()); }

  std::size_t size_;
  Time time_ = 1h;
  core::CallerPtr caller_ = std::make_shared<core::Caller>(core::Caller{"10.0.0.1", ""});
  model::Payload payload_ = payload_of(ClientOptions{}, {});
  core::Node node_;
};

/// The shortest of three runs. Other programs on the machine can only make a run longer.
template <class F>
std::chrono::duration<double> cost_of(F&& run) {
  auto least = std::chrono::duration<double>::max();
  for (int i = 0; i < 3; ++i) {
    const auto start = std::chrono::steady_clock::now();
    run();
    least = std::min<std::chrono::duration<double>>(least, std::chrono::steady_clock::now() - start);
  }
  return least;
}

}  // namespace

// Goal: a renewal is O(1). Method: time the same ten thousand renewals with ten thousand leases, and with many more.
// CPU caches may cause a small difference. A scan of all leases would cause a large one.
TEST_CASE("a renewal takes the same time, however many leases there are") {
  constexpr std::size_t few = 10'000, many = crowd_max / 2;
  Crowd small(few), large(many);
  const auto renewals_small = cost_of([&] { small.renew(0, few); });
  const auto renewals_large = cost_of([&] { large.renew(0, few); });
  CHECK(renewals_large.count() < 8 * renewals_small.count());
}

// Goal: leases expire completely and on time with a million instances. Method: all but one percent renew.
TEST_CASE("if one percent of a million leases expires, the rest stays") {
  constexpr std::size_t size = crowd_max, dead = size / 100;
  Crowd crowd(size);
  CHECK(crowd.pass(10s) == 0);
  crowd.renew(dead, size);
  CHECK(crowd.pass(89'900ms) == 0);
  CHECK(crowd.pass(400ms) == dead);
  CHECK(crowd.pass(9s) == 0);
}

}  // namespace muster::sim
