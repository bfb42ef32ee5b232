#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include "tests/unit/api/v1/fixture.hpp"

// Goal: operators can drain instances and end preservations through the native API. Method: requests through the API
// over a real node. The test moves the clock.
using namespace muster;
using namespace muster::test;

namespace {

const std::string path = instance_path;

}  // namespace

TEST_CASE("a drain shows OUT_OF_SERVICE with its author and reason, and can be undone") {
  Fixture fixture;
  fixture.put(path);
  const Answer drained = fixture.put(path + "/drain", R"({"reason": "new kernel", "by": "ann"})");
  CHECK(drained.status == 200);
  CHECK(json_of(drained)["status"] == "OUT_OF_SERVICE");
  CHECK(json_of(drained)["reported_status"] == "UP");
  CHECK(json_of(drained)["override"] ==
        Json::parse(R"({"value": "OUT_OF_SERVICE", "reason": "new kernel", "by": "ann", "until": null,
                        "drains": [{"owner": "192.0.2.10", "value": "OUT_OF_SERVICE", "reason": "new kernel",
                                    "by": "ann", "until": null}]})"));
  fixture.put(path, "{}");
  CHECK(json_of(fixture.get(path))["status"] == "OUT_OF_SERVICE");
  const Answer undrained = fixture.call("DELETE", path + "/drain");
  CHECK(undrained.status == 200);
  CHECK(json_of(undrained)["status"] == "UP");
  CHECK(json_of(undrained)["override"].is_null());
}

TEST_CASE("enabling ends only an own drain, and outlasts the reports of an instance that says OUT_OF_SERVICE") {
  Fixture fixture;
  CHECK(fixture.put(path + "/enable").status == 404);
  fixture.put(path);
  fixture.put(path + "/drain");
  CHECK(json_of(fixture.put(path + "/enable"))["override"].is_null());
  fixture.put(path + "/drain", R"({"owner": "hosts"})");
  CHECK(json_of(fixture.put(path + "/enable"))["status"] == "OUT_OF_SERVICE");
  fixture.call("DELETE", path + "/drain?owner=hosts");
  fixture.put(path, R"({"status": "OUT_OF_SERVICE"})");
  CHECK(json_of(fixture.put(path + "/enable"))["status"] == "UP");
  CHECK(json_of(fixture.put(path, R"({"status": "OUT_OF_SERVICE"})"))["status"] == "UP");
}

TEST_CASE("enabling a checked instance sets no override that would hide its failure") {
  Fixture fixture;
  fixture.put(path, R"({"status": "OUT_OF_SERVICE", "check": {"kind": "none"}})");
  Json enabled = json_of(fixture.put(path + "/enable"));
  CHECK(enabled["status"] == "UP");
  CHECK(enabled["override"].is_null());
}

TEST_CASE(
    "a drain without a name is recorded under the caller's address, and a status that the instance reports itself "
    "wins") {
  Fixture fixture;
  fixture.put(path);
  CHECK(json_of(fixture.put(path + "/drain"))["override"]["by"] == "192.0.2.10");
  CHECK(json_of(fixture.put(path + "/status", R"({"status": "DOWN"})"))["status"] == "DOWN");
}

TEST_CASE("a drain ends at its time limit") {
  Fixture fixture;
  fixture.put(path);
  const Json drained = json_of(fixture.put(path + "/drain", R"({"ttl_s": 60})"));
  CHECK(drained["override"]["until"] == "2025-10-09T08:54:20.000Z");
  fixture.registry.advance(std::chrono::seconds(59));
  CHECK(json_of(fixture.get(path))["status"] == "OUT_OF_SERVICE");
  fixture.registry.advance(std::chrono::seconds(2));
  CHECK(json_of(fixture.get(path))["status"] == "UP");
}

TEST_CASE("the list of drains without an instance has a limit and a total") {
  Fixture fixture;
  for (const std::string id : {"c", "a", "b"}) {
    const std::string instance = "/v1/services/orders/instances/" + id;
    fixture.put(instance);
    fixture.put(instance + "/drain", R"({"reason": "disk"})");
    fixture.call("DELETE", instance);
  }
  const Json listed = json_of(fixture.get("/v1/overrides?limit=2"));
  CHECK(listed["total"] == 3);
  REQUIRE(listed["overrides"].size() == 2);
  CHECK(listed["overrides"][1]["id"] == "b");
  CHECK(json_of(fixture.get("/v1/overrides"))["overrides"].size() == 3);
}

TEST_CASE("a drain outlives its instance, is listed, and can be cancelled meanwhile") {
  Fixture fixture;
  fixture.put(path);
  fixture.put(path + "/drain", R"({"reason": "disk"})");
  fixture.call("DELETE", path);
  const Json listed = json_of(fixture.get("/v1/overrides"))["overrides"];
  REQUIRE(listed.size() == 1);
  CHECK(listed[0]["service"] == "orders");
  CHECK(listed[0]["id"] == "a");
  CHECK(listed[0]["reason"] == "disk");

  SECTION("after a new registration it is still drained") {
    CHECK(json_of(fixture.put(path))["status"] == "OUT_OF_SERVICE");
    CHECK(json_of(fixture.get("/v1/overrides"))["overrides"].empty());
  }
  SECTION("after the drain was cancelled it is not drained") {
    CHECK(fixture.call("DELETE", path + "/drain").status == 204);
    CHECK(json_of(fixture.put(path))["status"] == "UP");
  }
}

TEST_CASE("an instance that never registered cannot be drained") {
  Fixture fixture;
  CHECK(fixture.put(path + "/drain").status == 404);
  CHECK(fixture.call("DELETE", path + "/drain").status == 404);
}

TEST_CASE("a preserved scope is listed with its reason, and an operator releases it") {
  Fixture fixture;
  const auto target = [](int i) { return "/v1/services/orders/instances/i" + std::to_string(i); };
  for (int i = 0; i < 40; ++i) fixture.put(target(i), R"({"address": "10.0.0.)" + std::to_string(i) + R"("})");
  // Ten instances stop at once while most others renew, which looks like a network fault.
  for (int round = 0; round < 4; ++round) {
    fixture.registry.advance(std::chrono::seconds(25));
    for (int i = 10; i < 40; ++i) fixture.put(target(i) + "/renew");
  }
  const Json view = json_of(fixture.get("/v1/self-preservation"));
  CHECK(view["enabled"] == true);
  REQUIRE(view["scopes"].size() >= 1);
  const Json preservation = view["scopes"][0];
  CHECK_FALSE(preservation["reason"].get<std::string>().empty());
  CHECK(preservation["failing"] == 10);
  CHECK(preservation["node_address"] == "0000000000000001");  // this node has no known address
  CHECK(preservation["released_by"].is_null());
  CHECK(view["missing_nodes"].empty());
  CHECK(json_of(fixture.get(target(0)))["lease"]["state"] == "preserved");

  for (const Json& scope : view["scopes"]) {
    const std::string kind = scope["kind"];
    const std::string name = scope["name"];
    const std::string preservation_path = "/v1/self-preservation/" + kind + (name.empty() ? "" : "/" + name);
    INFO(preservation_path);
    CHECK(fixture.call("DELETE", preservation_path).status == 204);
  }
  fixture.registry.advance(std::chrono::seconds(20));
  for (int i = 10; i < 40; ++i) fixture.put(target(i) + "/renew");
  fixture.registry.advance(std::chrono::seconds(20));
  CHECK(fixture.get(target(0)).status == 404);
  CHECK(fixture.get(target(39)).status == 200);
}

TEST_CASE("a scope that is not preserved cannot be released") {
  Fixture fixture;
  const std::string target = GENERATE("service/orders", "subnet/10.0.0.0%2F24", "subnet/10.0.0.0/24", "zone/a", "all");
  const Answer answer = fixture.call("DELETE", "/v1/self-preservation/" + target);
  CHECK(answer.status == 404);
  CHECK(json_of(answer)["type"] == "urn:muster:problem:unknown-preservation");
}

TEST_CASE("a kind of scope may have any letter case") {
  Fixture fixture;
  const std::string target = GENERATE("ALL", "Service/shop", "%20Zone/a");
  const std::string detail = json_of(fixture.call("DELETE", "/v1/self-preservation/" + target))["detail"];
  CHECK_THAT(detail, Catch::StartsWith("Nothing is preserved for "));
}

TEST_CASE("a wrong kind of scope is named, with the right ones") {
  Fixture fixture;
  const Answer answer = fixture.call("DELETE", "/v1/self-preservation/services/orders");
  CHECK(answer.status == 404);
  const std::string detail = json_of(answer)["detail"];
  CHECK_THAT(detail, Catch::StartsWith("services is not a kind of scope; the kinds are service, "));
}
