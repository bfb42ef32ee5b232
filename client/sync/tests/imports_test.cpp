// Goal: neither a silent watch nor a comparison of only the changed hosts makes an import wrong.
// Method: the test plays muster, the source and the link's other process.
#include <catch2/catch.hpp>
#include <random>

#include "client/sync/tests/world.hpp"

namespace muster::sync::test {
namespace {

using namespace std::chrono_literals;

/// It has imported one instance.
struct Importer : Process {
  Time now = Time() + 1h;

  Importer() {
    list();
    write_after(0s);
  }

  void list() { mirror.other_listed({{"/shop/1", "10.0.0.1:80"}}); }

  void show(const Write& write) {
    const bool removes = write.kind == Write::Kind::remove;
    mirror.muster_changed("shop", write.key, removes ? std::nullopt : std::optional(registered(write)), true, now);
  }

  std::vector<Step> write_after(std::chrono::seconds later) {
    now += later;
    if (!mirror.next_service(now)) return {};
    auto steps = mirror.pace(Side::muster, "shop", mirror.plan(Side::muster, "shop").steps, now);
    for (const Step& step : steps) show(step.write);
    return steps;
  }
};

std::vector<std::string> texts_of(const Plan& plan) {
  std::vector<std::string> texts = plan.kept;
  for (const Step& step : plan.steps) texts.push_back("write " + step.write.key + step.write.value);
  for (const auto& [key, why] : plan.skipped) texts.push_back(key + why);
  return texts;
}

}  // namespace

TEST_CASE_METHOD(Importer, "a removal by another process is undone only after a new list, and an expiry without one") {
  link.lists_on_request = true;
  const bool cancelled = GENERATE(true, false);
  mirror.muster_changed("shop", "muster-sync.test.10.0.0.1:80", std::nullopt, cancelled, now);
  CHECK(write_after(0s).empty());
  CHECK_FALSE(mirror.take_list_request());
  CHECK(write_after(1s).empty() == cancelled);
  CHECK(mirror.take_list_request() == cancelled);
  CHECK_FALSE(mirror.take_list_request());
  list();
  CHECK(write_after(0s).empty() != cancelled);
}

TEST_CASE_METHOD(Importer, "a dispute is taken up again once the other process must have noticed a silent watch") {
  link.keeps_stale = true;
  mirror.other_changed("/shop/2", "10.0.0.2:80", now);
  const Write old = write_after(0s).at(0).write;
  mirror.other_changed("/shop/2", GENERATE(as<std::optional<std::string>>(), std::nullopt, "10.0.0.2:80 down"), now);
  while (!write_after(2s).empty()) show(old);
  CHECK(write_after(10s).size() == 1);
  show(old);
  CHECK(write_after(60s).empty());
}

TEST_CASE_METHOD(Importer, "the plan after some changes is that of a whole comparison") {
  std::mt19937 random(GENERATE(1U, 2U, 3U));
  const std::vector<std::string> addresses{"10.0.0.1:80", "10.0.0.1:81", "10.0.0.2:80", "[fd00::1]:80", "name:80"};
  for (int round = 0; round < 500; ++round) {
    const std::string& address = addresses[random() % addresses.size()];
    const std::string key = "/shop/" + std::to_string(random() % 6);
    const auto choice = random() % 10;
    if (choice < 5) mirror.other_changed(key, address + (choice < 2 ? " down" : ""), now);
    if (choice == 5 || choice == 6) mirror.other_changed(key, std::nullopt, now);
    if (choice == 7) mirror.muster_changed("shop", "original", in_muster("shop", address), false, now);
    if (choice == 8) show({Write::Kind::remove, "muster-sync.test." + address});
    if (choice == 9) mirror.resolved("name", random() % 2 == 0 ? "" : "10.0.0.2");
    Mirror whole = mirror;
    for (const Source source : {Source::unreachable, Source::complete}) whole.set_source(Side::other, source);
    const Plan plan = mirror.plan(Side::muster, "shop");
    REQUIRE(texts_of(plan) == texts_of(whole.plan(Side::muster, "shop")));
    for (const Step& step : plan.steps)
      if (random() % 2 == 0) show(step.write);
  }
}

}  // namespace muster::sync::test
