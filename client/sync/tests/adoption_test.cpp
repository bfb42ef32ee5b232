// Goal: adoption moves a small part of a service at a time, and ends well within a lease.
// Method: runs an Adoption with an invented clock, and notes which keys are due at the same time.
#include "client/sync/program/adoption.hpp"

#include <algorithm>
#include <map>

#include <catch2/catch.hpp>

namespace muster::sync {
namespace {

using KeysByTime = std::map<Time, std::vector<std::string>>;

KeysByTime adopt_all(const std::vector<std::vector<std::string>>& keys, std::chrono::seconds lease, bool moved) {
  KeysByTime due;
  Adoption adoption(keys, lease);
  for (Time now; (now = adoption.next_time()) != Time::max(); adoption.finish_batch(moved, now)) {
    CHECK(adoption.batch().size() <= 100);
    due[now].insert(due[now].end(), adoption.batch().begin(), adoption.batch().end());
  }
  return due;
}

TEST_CASE("the copies of a small service are adopted one by one, and services side by side") {
  const Time start;
  const std::chrono::milliseconds pause(250);
  const KeysByTime expected{{start, {"a1", "b1", "c1"}}, {start + pause, {"a2", "c2"}}, {start + 2 * pause, {"a3"}}};
  CHECK(adopt_all({{"a1", "a2", "a3"}, {}, {"b1"}, {"c1", "c2"}}, std::chrono::seconds(30), true) == expected);
}

TEST_CASE("10,000 copies are adopted in tenths, with pauses of less than a quarter of the lease in all") {
  const std::chrono::seconds lease(GENERATE(4, 30, 600));
  std::vector<std::string> keys(10'000);
  for (std::size_t at = 0; at < keys.size(); ++at) keys[at] = std::to_string(at);
  const KeysByTime due = adopt_all({keys}, lease, true);
  std::vector<std::string> adopted;
  for (const auto& [time, round] : due) {
    CHECK(round.size() == 1000);
    CHECK(time < Time() + lease / 4);
    adopted.insert(adopted.end(), round.begin(), round.end());
  }
  std::sort(keys.begin(), keys.end());
  std::sort(adopted.begin(), adopted.end());
  CHECK(adopted == keys);
}

TEST_CASE("an adoption that moves nothing has no pause") {
  CHECK(adopt_all({{"a1", "a2", "a3"}}, std::chrono::seconds(30), false).size() == 1);
  CHECK(adopt_all({{}}, std::chrono::seconds(30), true).empty());
}

}  // namespace
}  // namespace muster::sync
