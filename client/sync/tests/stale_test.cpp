// Goal: imports without a source give way to other instances, but never leave their service empty.
// Method: the test plays muster, and makes the writes of a mirror's plans.
#include "client/sync/compare/stale.hpp"

#include <catch2/catch.hpp>

#include "client/sync/tests/world.hpp"

namespace muster::sync::test {
namespace {

/// It has imported one instance that is up and one that is not, and has then lost its source.
struct CutOff : Process {
  Time now;
  Items copies;

  CutOff() {
    link.keeps_stale = true;
    mirror.other_listed({{"/shop/1", "10.0.0.1:80"}, {"/shop/2", "10.0.0.2:80 down"}});
    settle();
    mirror.set_source(Side::other, Source::unreachable);
  }

  void neighbour(const std::optional<Item>& item) { mirror.muster_changed("shop", "neighbour", item, false, now); }

  /// Returns the hosts of the copies that are up.
  std::string settle(std::chrono::seconds later = {}) {
    now += later;
    while (mirror.next_service(now)) {
      for (const Step& step : mirror.plan(Side::muster, "shop").steps) {
        std::optional<Item> item;
        copies.erase(step.write.key);
        if (step.write.kind != Write::Kind::remove) item = copies[step.write.key] = registered(step.write);
        mirror.muster_changed("shop", step.write.key, item, true, now);
      }
    }
    std::string up;
    for (const auto& [id, copy] : copies) up += copy.entry.up ? copy.entry.host : "";
    return up;
  }
};

}  // namespace

TEST_CASE_METHOD(CutOff, "a stale copy gets calls only while no other instance can take them") {
  Item other = in_muster("shop", "10.0.1.1:80");
  neighbour(other);
  CHECK(settle(std::chrono::hours(1)) == "10.0.0.1");
  mirror.outdate_imports();
  CHECK(settle() == "10.0.0.1");
  CHECK(settle(stale_marks_stand_after).empty());
  CHECK(mirror.plan(Side::muster, "shop").kept.size() == 2);

  SECTION("the other one is down") {
    other.entry.up = false;
  }
  SECTION("the other one has no weight") {
    other.entry.metadata["weight"] = "0";
  }
  SECTION("the other one is stale too") {
    other.entry.metadata[stale_key] = "true";
  }
  SECTION("the source returns") {
    mirror.set_source(Side::other, Source::complete);
  }
  neighbour(other);
  CHECK(settle() == "10.0.0.1");
}

TEST_CASE_METHOD(CutOff, "a mark that another process removes takes no call away") {
  neighbour(in_muster("shop", "10.0.1.1:80"));
  const Items fresh = copies;
  mirror.outdate_imports();
  settle();
  CHECK(copies != fresh);
  mirror.muster_listed("shop", copies = fresh);
  neighbour(in_muster("shop", "10.0.1.1:80"));
  settle(stale_marks_stand_after);
  CHECK(copies == fresh);
}

TEST_CASE_METHOD(CutOff, "what an isolated source is sure of is copied, and becomes stale in its turn") {
  neighbour(in_muster("shop", "10.0.1.1:80"));
  mirror.other_changed("/shop/3", "10.0.0.3:80", now);
  mirror.other_changed("/shop/1", std::nullopt, now);
  CHECK(settle() == "10.0.0.3");
  CHECK(copies.size() == 2);
  mirror.outdate_imports();
  settle();
  CHECK(settle(stale_marks_stand_after).empty());
}

}  // namespace muster::sync::test
