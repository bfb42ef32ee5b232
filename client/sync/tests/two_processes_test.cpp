// Goal: whatever originals come and go, two processes of one link end with exactly the right copies, change nothing
// else, and then rest. Method: seeded runs, in which each process gets the news of each side after a random delay.
#include <array>
#include <catch2/catch.hpp>
#include <deque>
#include <random>

#include "client/sync/tests/world.hpp"

namespace muster::sync::test {
namespace {

using namespace std::chrono_literals;

bool is_ours(const std::string& key) {
  return key.find("muster-sync.test.") != std::string::npos;
}

struct Pair {
  std::array<Process, 2> processes;
  std::array<BySide<std::deque<std::function<void(Mirror&)>>>, 2> news;
  std::map<std::string, std::string> other;
  std::map<std::string, Items> muster;
  Time now = Time() + 1h;
  std::size_t writes = 0;
  bool refuses = false;  ///< writes have no effect

  void set_other(const std::string& key, const std::optional<std::string>& value) {
    if (value) other[key] = *value;
    if (!value && other.erase(key) == 0) return;
    for (auto& one : news) one.other.emplace_back([=, this](Mirror& mirror) { mirror.other_changed(key, value, now); });
  }
  void set_muster(const std::string& service, const std::string& id, const std::optional<Item>& item) {
    if (item) muster[service][id] = *item;
    if (!item && muster[service].erase(id) == 0) return;
    for (auto& one : news)
      one.muster.emplace_back([=, this](Mirror& mirror) { mirror.muster_changed(service, id, item, true, now); });
  }

  void make(Side side, const std::string& service, const Write& write) {
    ++writes;
    if (!is_ours(write.key)) FAIL("a write to " << write.key);
    if (refuses) return;
    const bool removes = write.kind == Write::Kind::remove;
    if (side == Side::muster) {
      set_muster(service, write.key, removes ? std::nullopt : std::optional(registered(write)));
    } else if (const auto there = other.find(write.key);
               there == other.end() ? write.kind == Write::Kind::create : there->second == write.seen) {
      set_other(write.key, removes ? std::nullopt : std::optional(write.value));
    }
  }

  /// Lets 10 ms pass. `arrives` says whether the next news for a process from a side arrives now.
  void tick(const std::function<bool(std::size_t, Side)>& arrives) {
    now += 10ms;
    for (std::size_t i = 0; i < processes.size(); ++i) {
      Mirror& mirror = processes[i].mirror;
      for (const Side side : sides)
        for (auto& queue = news[i][side]; !queue.empty() && arrives(i, side); queue.pop_front()) queue.front()(mirror);
      while (const auto service = mirror.next_service(now)) {
        for (const Side side : sides)
          for (const Step& step : mirror.pace(side, *service, mirror.plan(side, *service).steps, now))
            make(side, *service, step.write);
      }
    }
  }
  void pass(std::chrono::milliseconds span, const std::function<bool(std::size_t, Side)>& arrives = {}) {
    for (const Time end = now + span; now < end;) tick([&](auto i, Side side) { return !arrives || arrives(i, side); });
  }

  void change_something(std::mt19937& random) {
    const std::string service = random() % 2 == 0 ? "a" : "b";
    const std::string address = "10.0.0." + std::to_string(random() % 3) + ":80";
    const bool up = random() % 4 != 0;
    const std::string copy = "muster-sync.test." + address;
    switch (random() % 7) {
      case 0:
        return set_other("/" + service + "/" + address, address + (up ? "" : " down"));
      case 1:
        return set_other("/" + service + "/" + address, std::nullopt);
      case 2:
        return set_muster(service, address, in_muster(service, address, up));
      case 3:
        return set_muster(service, address, std::nullopt);
      case 4:
        return set_other("/" + service + "/" + copy, std::nullopt);  // its lease has ended
      case 5:
        return set_muster(service, copy, std::nullopt);
      default:
        return set_other("/" + service + "/muster-sync.foreign." + address, address);
    }
  }

  void check_copies(const std::string& service, const std::string& address) {
    INFO(service << " " << address);
    const std::string copy = "muster-sync.test." + address;
    const Items& items = muster[service];
    const auto original = other.find("/" + service + "/" + address);
    const bool in_other = original != other.end();
    REQUIRE(items.contains(copy) == (in_other && !items.contains(address)));
    if (items.contains(copy)) REQUIRE(items.at(copy).entry.up == (original->second == address));
    const bool exported = !in_other && items.contains(address) && items.at(address).entry.up;
    REQUIRE(other.contains("/" + service + "/" + copy) == exported);
  }
};

}  // namespace

TEST_CASE("two processes with delayed news end with the right copies, and then write nothing") {
  const auto seed = GENERATE(range(0U, 200U));
  INFO("seed " << seed);
  std::mt19937 random(seed);
  Pair pair;
  for (int i = 0; i < 300; ++i) {
    if (random() % 3 == 0) pair.change_something(random);
    pair.tick([&](std::size_t, Side) { return random() % 3 != 0; });
  }
  pair.pass(10s);
  for (const char* service : {"a", "b"})
    for (const char* address : {"10.0.0.0:80", "10.0.0.1:80", "10.0.0.2:80"}) pair.check_copies(service, address);
  const std::size_t writes = pair.writes;
  pair.pass(5s);
  CHECK(pair.writes == writes);
  for (const Process& process : pair.processes) CHECK(process.mirror.next_time() == Time::max());
}

TEST_CASE("a process that hears of a copy before its original leaves it alone") {
  Pair pair;
  pair.set_other("/a/1", "10.0.0.1:80");
  pair.pass(500ms, [](std::size_t i, Side side) { return i == 0 || side == Side::muster; });
  pair.pass(5s);
  CHECK(pair.writes == 1);
}

TEST_CASE("if two processes of one link have different sources, the copy stays and the log says so") {
  Pair pair;
  pair.set_other("/a/1", "10.0.0.1:80");
  pair.pass(60s, [](std::size_t i, Side side) { return i == 0 || side == Side::muster; });
  CHECK(pair.muster["a"].size() == 1);
  CHECK(pair.writes == 7);
  CHECK(pair.processes[1].warnings.size() == 1);
}

TEST_CASE("a contested export goes within a lease after its writer") {
  Pair pair;
  pair.set_muster("a", "1", in_muster("a", "10.0.0.1:80"));
  pair.pass(20s, [](std::size_t i, Side side) { return i == 0 || side == Side::other; });
  CHECK(pair.other.size() == 1);
  pair.pass(30s, [](std::size_t i, Side side) { return i == 1 && side == Side::other; });
  CHECK(pair.other.empty());
  CHECK(pair.processes[1].warnings.size() == 1);
}

TEST_CASE("a process that is cut off from the source does not keep a copy that the other one removes") {
  Pair pair;
  pair.set_muster("a", "1", in_muster("a", "10.0.0.1:80"));
  pair.pass(10s);
  pair.processes[1].mirror.set_source(Side::muster, Source::unreachable);
  pair.set_muster("a", "1", std::nullopt);
  pair.pass(300ms, [](std::size_t i, Side side) { return i == 0 || side == Side::other; });
  CHECK(pair.other.empty());
  const std::size_t writes = pair.writes;
  pair.pass(11min, [](std::size_t i, Side side) { return i == 0 || side == Side::other; });
  CHECK(pair.writes == writes);
}

TEST_CASE("a process that gives up its source shortens the leases once, and one that reaches it restores them") {
  Pair pair;
  pair.set_other("/a/1", "10.0.0.1:80");
  pair.pass(10s);
  const Item& copy = pair.muster["a"].at("muster-sync.test.10.0.0.1:80");
  pair.writes = 0;
  pair.processes[1].mirror.set_source(Side::other, Source::given_up);
  pair.pass(100ms);
  CHECK(copy.ending);
  pair.pass(1400ms);
  CHECK_FALSE(copy.ending);
  pair.pass(60s);
  CHECK(pair.writes == 2);
}

TEST_CASE("a write that fails is repeated with growing pauses") {
  Pair pair;
  pair.refuses = true;
  pair.set_other("/a/1", "10.0.0.1:80");
  pair.pass(60s);
  CHECK(pair.writes == 12);  // each process, after 0, 1, 3, 7, 15 and 31 seconds
  pair.refuses = false;
  pair.pass(10s);
  CHECK(pair.muster["a"].size() == 1);
}

}  // namespace muster::sync::test
