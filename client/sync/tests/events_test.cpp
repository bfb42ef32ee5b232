// Goal: the instances in muster's events are read as a comparison needs them. Method: the test has the documents.
#include "client/sync/muster_side/events.hpp"

#include <catch2/catch.hpp>

#include "client/sync/compare/registration.hpp"

namespace muster::sync::test {

TEST_CASE("a copy is read as it was registered, and an original as callers see it") {
  const MusterEvent event = read_event(R"({"service": "shop", "statuses": {"UP": 1}, "instances": [
    {"service": "shop", "id": "muster-sync.test.h:80", "address": "10.0.0.1", "host_name": "h", "port": 80,
     "status": "OUT_OF_SERVICE", "reported_status": "UP", "vip_address": "Shop", "lease": {"interval_s": 2},
     "metadata": {"weight": "5"},
     "metadata_overrides": {"weight": {"registered": null}, "muster-origin": {"registered": "test"}}},
    {"service": "shop", "id": "o", "address": "::1", "host_name": "h", "port": null, "secure_port": 443,
     "status": "OUT_OF_SERVICE", "reported_status": "UP", "vip_address": "SHOP", "lease": {"interval_s": 1}},
    {"service": "shop", "id": "marked", "metadata": {"muster-origin": "test"}}]})",
                                       "test")
                                .value_or(MusterEvent());
  REQUIRE(event.items.size() == 3);
  CHECK(event.interval_s == 2);
  const Item& copy = event.items.at("muster-sync.test.h:80");
  CHECK(copy.own);
  CHECK(copy.entry == Entry{"Shop", "muster-sync.test.h:80", "h", 80, false, true, {{origin_key, "test"}}, "test"});
  CHECK(event.items.at("o").entry == Entry{"SHOP", "o", "::1", 443, true, false, {}, "", 0, "h"});
  CHECK(event.items.at("marked").entry.origin == "test");
  CHECK_FALSE(event.items.at("marked").own);
  CHECK_FALSE(read_event("{", "test"));
}

TEST_CASE("an original that awaits its first check does not end its copy yet") {
  const MusterEvent event =
      read_event(R"({"instances": [{"id": "checked", "status": "STARTING", "check": {"kind": "http"}},
    {"id": "leased", "status": "STARTING"}, {"id": "passed", "status": "UP", "check": {"kind": "http"}}]})",
                 "test")
          .value_or(MusterEvent());
  for (const auto& [id, item] : event.items) CHECK(item.dead == (id == "checked"));
  CHECK(event.items.size() == 3);
}

TEST_CASE("an original in a split has its own weight, and no share") {
  const char* const list = R"({"instances": [
    {"id": "light", "metadata": {"weight": "7", "muster-share": "5 version"}, "share": {"own_weight": 50}},
    {"id": "usual", "metadata": {"weight": "10000", "muster-share": "95 others"}, "share": {"own_weight": 100}}]})";
  for (const char* link : {"", "test"}) {
    const MusterEvent event = read_event(list, link).value_or(MusterEvent());
    CHECK(event.items.at("light").entry.metadata == std::map<std::string, std::string>{{"weight", "50"}});
    CHECK(event.items.at("usual").entry.metadata.empty());
  }
}

TEST_CASE("a copy in a split is registered again only for another weight") {
  const char* const change = R"({"instance": {"id": "muster-sync.test.h:80", "host_name": "h", "port": 80,
    "metadata": {"weight": "7", "muster-share": "5 version"}, "share": {"own_weight": 100}}})";
  const Item copy = read_event(change, "test").value_or(MusterEvent()).items.at("muster-sync.test.h:80");
  for (const std::string weight : {"100", "2.5", "50"}) {
    Entry wanted = copy.entry;
    wanted.metadata["weight"] = weight;
    CHECK(is_registered_as(copy, wanted) == (weight != "50"));
  }
}

TEST_CASE("a port that is enabled as plain and as secure speaks TLS") {
  const auto event = read_event(R"({"instance": {"id": "a", "port": 8443, "secure_port": 8443}})", "test");
  const Entry entry = event.value_or(MusterEvent()).items.at("a").entry;
  CHECK((entry.secure && entry.port == 8443 && entry.tls_port == 0));
}

TEST_CASE("a removal counts as the end of an address only if its id shows the port") {
  const Removals ends = read_removals(R"({"events": [
    {"service": "a", "id": "host:a:80", "address": "::1", "new_status": null},
    {"service": "b", "id": "host", "address": "10.0.0.1", "new_status": null},
    {"service": "c", "id": "10.0.0.1:80", "address": "10.0.0.1", "new_status": "UP"},
    {"service": "d", "id": "muster-sync.test.10.0.0.1:80", "address": "10.0.0.1", "new_status": null}]})");
  CHECK(ends == Removals{{"a", "[::1]:80"}});
  CHECK(read_removals("").empty());
}

}  // namespace muster::sync::test
