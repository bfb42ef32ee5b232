// Goal: imports without a source become the last reserve of their service, and cease to be that with its return.
// Method: the test plays muster, and makes the writes of a mirror's plans.
#include "client/sync/compare/stale.hpp"

#include <catch2/catch.hpp>

#include "client/sync/tests/world.hpp"

namespace muster::sync::test {
namespace {

std::string rank_of(const Item& copy) {
  return copy.entry.metadata.contains(reserve_key) ? copy.entry.metadata.at(reserve_key) : "";
}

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

  /// Returns the hosts of the copies that are up, and have not become the last reserve.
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
    for (const auto& [id, copy] : copies) up += copy.entry.up && rank_of(copy) != last_reserve ? copy.entry.host : "";
    return up;
  }
};

/// A link without a limit of time, as from etcd. It has imported four instances, and has then lost its source.
struct WithoutLimit : CutOff {
  static constexpr const char* all = "10.0.0.110.0.0.210.0.0.310.0.0.4";

  void import_four(bool as_reserves = false) {
    link.keeps_stale = false;
    link.is_reserve = as_reserves;
    link.tries_ports_after = std::chrono::minutes(1);
    mirror.other_listed({{"/shop/1", "10.0.0.1:80"},
                         {"/shop/2", "10.0.0.2:80"},
                         {"/shop/3", "10.0.0.3:80"},
                         {"/shop/4", "10.0.0.4:80"}});
    mirror.set_source(Side::other, Source::complete);
    settle();
    mirror.set_source(Side::other, Source::unreachable);
  }

  /// `open` has the last digits of the hosts that accept. Returns as `settle`.
  std::string with_open_ports(std::string_view open) {
    TriedPorts ports;
    for (const CopyAddress& copy : mirror.imports_to_try())
      (open.contains(copy.ip.back()) ? ports.open : ports.failed).push_back(copy);
    mirror.ports_tried(ports);
    settle();
    return settle(stale_marks_stand_after);
  }
};

}  // namespace

TEST_CASE_METHOD(CutOff, "a copy is the last reserve from when its stale mark stands until its source returns") {
  link.is_reserve = GENERATE(false, true);
  CHECK(settle(std::chrono::hours(1)) == "10.0.0.1");
  if (GENERATE(true, false)) {
    mirror.outdate_imports();
  } else {
    REQUIRE(mirror.ports_tried({.failed = mirror.imports_to_try()}).size() == 1);
  }
  CHECK(settle() == "10.0.0.1");
  CHECK(settle(stale_marks_stand_after).empty());
  CHECK(copies.begin()->second.entry.up);
  CHECK(mirror.imports_to_try().empty());
  CHECK(mirror.plan(Side::muster, "shop").kept.size() == 2);
  mirror.set_source(Side::other, Source::complete);
  CHECK(settle() == "10.0.0.1");
  CHECK(rank_of(copies.begin()->second) == (link.is_reserve ? usual_reserve : ""));
}

TEST_CASE_METHOD(CutOff,
                 "after muster has lost its data, a stale copy returns only after the service's own instances") {
  Item own = in_muster("shop", "10.0.1.1:80");
  own.lease_s = 90;
  neighbour(own);
  mirror.outdate_imports();
  settle();
  settle(stale_marks_stand_after);
  const std::string stale_id = copies.begin()->first;
  mirror.muster_listed("shop", copies = {}, now);
  settle(std::chrono::seconds(10));
  CHECK(!copies.contains(stale_id));
  if (GENERATE(true, false)) {
    neighbour(own);
    settle();
  } else {
    settle(std::chrono::seconds(own.lease_s));
  }
  CHECK(copies.contains(stale_id));
}

TEST_CASE("a stale copy that 0.5.0 has taken out of service is left to the nodes") {
  const auto next = next_stale_form({.up = false, .metadata = {{stale_key, "true"}}}, false, true);
  CHECK(next == Entry{.metadata = {{stale_key, "true"}, {reserve_key, last_reserve}}});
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

TEST_CASE_METHOD(WithoutLimit, "a firewall that has always blocked most of a service makes no copy stale") {
  import_four();
  CHECK(with_open_ports("") == all);
  CHECK(with_open_ports("1") == all);
  CHECK(with_open_ports("12") == "10.0.0.110.0.0.2");
}

TEST_CASE_METHOD(WithoutLimit, "a copy is stale from when its port closes until it opens again") {
  import_four(GENERATE(false, true));
  const Items fresh = copies;
  CHECK(with_open_ports("1234") == all);
  CHECK(with_open_ports("1") == "10.0.0.1");
  CHECK(with_open_ports("").empty());
  CHECK(with_open_ports("4") == "10.0.0.4");
  CHECK(with_open_ports("1234") == all);
  CHECK(copies == fresh);
}

TEST_CASE_METHOD(WithoutLimit, "a port that was open in an earlier outage proves nothing") {
  import_four();
  with_open_ports("1234");
  import_four();
  CHECK(with_open_ports("") == all);
}

TEST_CASE_METHOD(WithoutLimit, "a process that reaches a port removes the mark of one that does not") {
  import_four();
  with_open_ports("1234");
  const Items fresh = copies;
  auto& [id, copy] = *copies.begin();
  copy.entry.metadata[stale_key] = "true";
  mirror.muster_changed("shop", id, copy, false, now);
  CHECK(settle() == all);
  CHECK(copies == fresh);
}

TEST_CASE_METHOD(WithoutLimit, "the copy of a standby is not tried, so it never returns as a regular instance") {
  import_four();
  auto& [id, copy] = *copies.begin();
  copy.entry.metadata[reserve_key] = usual_reserve;
  mirror.muster_changed("shop", id, copy, false, now);
  with_open_ports("234");
  with_open_ports("1234");
  CHECK(rank_of(copies.begin()->second) == usual_reserve);
}

}  // namespace muster::sync::test
