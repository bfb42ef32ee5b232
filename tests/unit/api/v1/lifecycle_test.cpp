#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include "tests/unit/api/v1/fixture.hpp"

// Goal: the native API keeps an instance correct from its registration to its cancel, even if requests come late.
// Method: the test sends requests to the API over a real node, and moves the clock of the node.
using namespace muster;
using namespace muster::test;

namespace {

const std::string path = instance_path;

std::string type_of(const Answer& answer) {
  return json_of(answer)["type"].get<std::string>().substr(std::string("urn:muster:problem:").size());
}

/// Sends the requests of a client library.
struct Process {
  Fixture& fixture;
  std::uint64_t incarnation;

  std::string fence() const { return "?incarnation=" + std::to_string(incarnation); }
  Answer renew(const std::string& body = {}) const { return fixture.put(path + "/renew" + fence(), body); }
  Json told() const { return json_of(renew())["replacement"]; }
  unsigned start() const { return fixture.put(path, Json{{"incarnation", incarnation}}.dump()).status; }
  unsigned leave() const { return fixture.call("DELETE", path + fence()).status; }
  unsigned set_down() const {
    return fixture.put(path + "/status", Json{{"status", "DOWN"}, {"incarnation", incarnation}}.dump()).status;
  }
  std::uint64_t offer() const { return json_of(renew()).at("next_incarnation"); }
  unsigned return_as(std::uint64_t next, const std::string& status = "UP") {
    Call call;
    call.method = "PUT";
    call.target = path;
    call.headers = {{"If-None-Match", "*"}};
    call.body = Json{{"incarnation", next}, {"status", status}}.dump();
    const unsigned answer = send(fixture.api, call).status;
    if (answer < 300) incarnation = next;
    return answer;
  }
  unsigned come_back() { return return_as(offer()); }
};

void let_lease_end(Fixture& fixture) {
  fixture.registry.advance(std::chrono::seconds(91));
}

}  // namespace

TEST_CASE("a renewal extends the lease, and its response has no body") {
  Fixture fixture;
  fixture.put(path);
  fixture.registry.advance(std::chrono::seconds(80));
  const Answer answer = fixture.put(path + "/renew");
  CHECK(answer.status == 204);
  CHECK(answer.body.empty());
  CHECK(answer.content_type.empty());
  fixture.registry.advance(std::chrono::seconds(80));
  CHECK(fixture.get(path).status == 200);
  fixture.registry.advance(std::chrono::seconds(11));
  CHECK(fixture.get(path).status == 404);
}

TEST_CASE("a renewal of an unknown instance asks the client to register") {
  Fixture fixture;
  const Answer answer = fixture.put(path + "/renew");
  CHECK(answer.status == 404);
  CHECK(type_of(answer) == "unknown-instance");
  CHECK(json_of(answer)["detail"].get<std::string>().find("register it with PUT") != std::string::npos);
}

TEST_CASE("a batch of renewals has a result for each, in order") {
  Fixture fixture;
  fixture.put(path);
  fixture.put("/v1/services/billing/instances/gone");
  fixture.call("DELETE", "/v1/services/billing/instances/gone");
  const Answer answer = fixture.call("POST", "/v1/renew", R"({"instances": [
      {"service": "billing", "id": "gone"}, {"service": "ORDERS", "id": "a"}, {"id": "b", "service": "orders"}]})");
  CHECK(answer.status == 200);
  CHECK(json_of(answer) == Json::parse(R"({"results": [
      {"service": "billing", "id": "gone", "result": "cancelled"},
      {"service": "ORDERS", "id": "a", "result": "renewed"},
      {"service": "orders", "id": "b", "result": "unknown_instance"}]})"));
  CHECK(json_of(fixture.call("POST", "/v1/renew", R"({"instances": []})"))["results"].empty());
}

TEST_CASE("a batch over the limit is refused as a whole") {
  Fixture fixture;
  fixture.settings.renew_batch_max = 2;
  fixture.api.reconfigure(fixture.settings);
  const std::string item = R"({"service": "a", "id": "b"})";
  const auto batch = [&](const std::string& items) {
    return fixture.call("POST", "/v1/renew", R"({"instances": [)" + items + "]}");
  };
  CHECK(batch(item + "," + item).status == 200);
  const Answer answer = batch(item + "," + item + "," + item);
  CHECK(answer.status == 413);
  CHECK(json_of(answer)["field"] == "instances");
}

TEST_CASE("a status that an instance reports is shown at once") {
  Fixture fixture;
  fixture.put(path, R"({"status": "STARTING"})");
  const Answer answer = fixture.put(path + "/status", R"({"status": "UP"})");
  CHECK(answer.status == 200);
  CHECK(json_of(answer)["status"] == "UP");
  CHECK(json_of(fixture.get("/v1/services/orders"))["instances"][0]["status"] == "UP");
  CHECK(fixture.put("/v1/services/orders/instances/b/status", R"({"status": "UP"})").status == 404);
}

TEST_CASE("after a cancel, late requests of the same incarnation are refused, but a newer one can register") {
  Fixture fixture;
  fixture.put(path, R"({"incarnation": 5})");
  const Answer cancel = fixture.call("DELETE", path);
  CHECK(cancel.status == 204);
  CHECK(cancel.header("Muster-Acknowledged") == "w=1");
  CHECK(fixture.get(path).status == 404);
  CHECK(fixture.call("DELETE", path).status == 404);

  const Answer late = fixture.put(path, R"({"incarnation": 5})");
  CHECK(late.status == 410);
  CHECK(type_of(late) == "cancelled");
  CHECK(fixture.put(path + "/renew").status == 410);
  CHECK(fixture.put(path + "/status", R"({"status": "UP"})").status == 410);
  CHECK(fixture.put(path, R"({"incarnation": 6})").status == 201);
}

TEST_CASE("after a cancel, a registration without an incarnation gets a new one") {
  Fixture fixture;
  const auto first = json_of(fixture.put(path))["incarnation"].get<std::uint64_t>();
  fixture.call("DELETE", path);
  const Answer again = fixture.put(path);
  CHECK(again.status == 201);
  CHECK(json_of(again)["incarnation"].get<std::uint64_t>() > first);
}

TEST_CASE("clients can send every incarnation that the server has assigned") {
  Fixture fixture;
  const std::string path = instance_path;
  const std::uint64_t given =
      GENERATE(std::uint64_t{1}, std::uint64_t{1} << 52, model::incarnation_max - 1, model::incarnation_max);
  CHECK(fixture.put(path, R"({"incarnation": )" + std::to_string(given) + "}").status == 201);
  fixture.call("DELETE", path);
  const Answer again = fixture.put(path);
  CHECK(again.status == 201);
  const std::string assigned = std::to_string(json_of(again)["incarnation"].get<std::uint64_t>());
  INFO(assigned);
  CHECK(fixture.put(path + "/renew?incarnation=" + assigned).status == 204);
  CHECK(fixture.put(path + "/status", R"({"status": "UP", "incarnation": )" + assigned + "}").status == 200);
  CHECK(fixture.put(path, again.body).status == 200);
  CHECK(fixture.call("DELETE", path + "?incarnation=" + assigned).status == 204);
}

TEST_CASE("requests of an older incarnation do not affect a newer one") {
  Fixture fixture;
  fixture.put(path, R"({"incarnation": 6, "zone": "new"})");
  const Answer late = fixture.put(path, R"({"incarnation": 5, "zone": "old"})");
  CHECK(late.status == 409);
  CHECK(type_of(late) == "stale-incarnation");
  CHECK(fixture.call("DELETE", path + "?incarnation=5").status == 409);
  CHECK(fixture.put(path + "/status", R"({"status": "DOWN", "incarnation": 5})").status == 409);
  const Json document = json_of(fixture.get(path));
  CHECK(document["zone"] == "new");
  CHECK(document["status"] == "UP");
  CHECK(fixture.call("DELETE", path + "?incarnation=6").status == 204);
}

TEST_CASE("metadata is patched, survives registering again, and ends with a cancel") {
  Fixture fixture;
  fixture.put(path, R"({"metadata": {"version": "1", "owner": "checkout"}})");
  const Answer patched =
      fixture.call("PATCH", path + "/metadata", R"({"version": 2, "owner": null, "note": "slow", "absent": null})");
  CHECK(patched.status == 200);
  const Json expected = Json::parse(R"({"version": "2", "note": "slow"})");
  CHECK(json_of(patched)["metadata"] == expected);
  CHECK(json_of(fixture.put(path, R"({"metadata": {"version": "1", "owner": "checkout"}})"))["metadata"] == expected);
  fixture.call("DELETE", path);
  fixture.put(path, R"({"metadata": {"version": "3"}})");
  CHECK(json_of(fixture.get(path))["metadata"] == Json{{"version", "3"}});
  CHECK(fixture.call("PATCH", "/v1/services/orders/instances/b/metadata", "{}").status == 404);
}

TEST_CASE("patched metadata has a limit") {
  core::Settings settings = NodeRegistry::default_settings();
  settings.limits.metadata_override_entries = 1;
  Fixture fixture(settings);
  fixture.put(path);
  CHECK(fixture.call("PATCH", path + "/metadata", R"({"a": "1"})").status == 200);
  const Answer answer = fixture.call("PATCH", path + "/metadata", R"({"b": "1"})");
  CHECK(answer.status == 507);
  CHECK(json_of(answer)["limit"] == "limits.metadata_override_entries");
}

TEST_CASE("a replaced incarnation learns what has become of its replacement") {
  Fixture fixture;
  const auto start = [&](const std::string& incarnation) {
    fixture.put(path, "{\"incarnation\": " + incarnation + "}");
  };
  const auto leave = [&](const std::string& incarnation) {
    fixture.call("DELETE", path + "?incarnation=" + incarnation);
  };
  const auto told = [&](const std::string& incarnation) {
    return json_of(fixture.put(path + "/renew?incarnation=" + incarnation));
  };
  CHECK(told("5")["replacement"] == "unknown");
  start("5");
  start("6");
  CHECK(told("5")["replacement"] == "registered");
  CHECK_FALSE(told("5").contains("next_incarnation"));

  SECTION("it has left") {
    leave("6");
    CHECK(told("5")["replacement"] == "left");
    CHECK(json_of(fixture.put(path, R"({"incarnation": 5})"))["replacement"] == "left");
    CHECK(json_of(fixture.put(path + "/status", R"({"status": "UP", "incarnation": 5})"))["replacement"] == "left");
    CHECK(told("6")["replacement"] == "cancelled");
    CHECK(told("4")["next_incarnation"] > 6);  // 5 belongs to another process
    start(told("5")["next_incarnation"].dump());
    CHECK(told("4")["replacement"] == "registered");
  }
  SECTION("several have left or were evicted") {
    leave("6");
    start("7");
    fixture.registry.advance(std::chrono::seconds(91));
    CHECK(told("5")["replacement"] == "evicted");
    start("8");
    leave("8");
    CHECK(told("5")["replacement"] == "left");
  }
  SECTION("an operator's cancel outlasts later starts") {
    fixture.call("DELETE", path);
    CHECK(told("5")["replacement"] == "cancelled");
    start("7");
    start("8");
    CHECK(told("5")["replacement"] == "cancelled");
    leave("8");
    CHECK(told("6")["replacement"] == "cancelled");
    CHECK(told("7")["replacement"] == "left");
    start("9");
    fixture.registry.advance(std::chrono::seconds(91));
    CHECK(told("5")["replacement"] == "cancelled");
    CHECK(told("7")["replacement"] == "evicted");
  }
}

TEST_CASE("a process that returns after an eviction only stands in") {
  Fixture fixture;
  const std::uint64_t gap = GENERATE(1, 1000);
  Process old{fixture, 1000}, waiting{fixture, 1000 + gap}, later{fixture, 1000 + 2 * gap};
  for (const Process* each : {&old, &waiting, &later}) each->start();
  let_lease_end(fixture);
  REQUIRE(old.come_back() == 201);

  SECTION("the evicted one takes the id back without a wait, and keeps it") {
    CHECK(later.renew().status == 404);
    CHECK(later.told() != "evicted");
    CHECK(later.start() == 200);
    CHECK(old.told() == "registered");
    CHECK(old.start() == 409);
    CHECK(later.renew().status == 204);
  }
  SECTION("the status and the cancel of the evicted one do not reach it") {
    CHECK(later.set_down() == 404);
    CHECK(later.leave() == 404);
    CHECK(json_of(fixture.get(path))["status"] == "UP");
    CHECK(old.renew().status == 204);
  }
  SECTION("an operator's cancel bars it and those that wait, but not the evicted one") {
    fixture.call("DELETE", path);
    CHECK(old.told() == "cancelled");
    CHECK(waiting.told() == "cancelled");
    CHECK(old.start() == 410);
    CHECK(later.start() == 201);
  }
  SECTION("one that waits takes its place, and gives way to the evicted one too") {
    CHECK(waiting.come_back() == 200);
    CHECK(old.told() == "registered");
    CHECK(later.start() == 200);
    CHECK(waiting.told() == "registered");
  }
}

TEST_CASE("of several processes that wait, the latest gets the id, whichever asks first") {
  Fixture fixture;
  Process old{fixture, 1000}, later{fixture, 2000}, failed{fixture, 3000};
  old.start();
  later.start();
  const std::string ends =
      GENERATE(as<std::string>{}, "l", "e", "ll", "le", "el", "ee");  // each failed start leaves, or is evicted
  CAPTURE(ends);
  for (const char end : ends) {
    failed.incarnation += 1000;
    REQUIRE(failed.start() == 200);
    if (end == 'l')
      failed.leave();
    else
      let_lease_end(fixture);
    REQUIRE(old.come_back() == 201);
  }
  const Answer invitation = later.renew(R"({"address": "192.0.2.2", "port": 80})");
  CHECK(invitation.status == 404);
  CHECK(json_of(invitation)["replacement"] == "left");
  CHECK(later.return_as(later.offer(), "STARTING") == 412);
  CHECK(later.come_back() == 200);
  CHECK(old.told() == "registered");
  CHECK(old.return_as(old.incarnation + 1) == 412);
  CHECK(later.renew().status == 204);
  CHECK(later.set_down() == 200);
  CHECK(later.start() == 200);
}

TEST_CASE("a process that returns below one that has left") {
  Fixture fixture;
  Process old{fixture, 1000}, later{fixture, 2000}, failed{fixture, 3000};
  for (const Process* each : {&old, &later, &failed}) each->start();
  failed.leave();
  const auto stays_out = [&](Process& gone) {
    CHECK(gone.told() == "cancelled");
    CHECK(gone.start() == 410);
    CHECK(gone.return_as(gone.incarnation) >= 400);
    CHECK(gone.set_down() >= 400);
    CHECK(gone.leave() >= 400);
  };

  SECTION("needs If-None-Match, or the incarnation that this node has offered") {
    CHECK(Process{fixture, 1001}.start() == 410);
    const Process invited{fixture, old.offer()};
    CHECK(old.start() == 410);
    CHECK(invited.start() == 201);
    CHECK(later.start() == 410);
    CHECK(later.return_as(2001) == 200);
  }
  SECTION("does not let that one in again") {
    stays_out(failed);
    old.come_back();
    stays_out(failed);
    CHECK(old.renew().status == 204);
  }
  SECTION("stays out when it has left too") {
    later.come_back();
    CHECK(later.leave() == 204);
    stays_out(later);
    CHECK(old.come_back() == 201);
    stays_out(later);
    stays_out(failed);
  }
  SECTION("returns again after its port was closed") {
    later.come_back();
    later.leave();
    --later.incarnation;
    old.come_back();
    CHECK(later.come_back() == 200);
  }
  SECTION("registers again after its own eviction, as any process does") {
    later.come_back();
    let_lease_end(fixture);
    CHECK(later.told() == "unknown");
    CHECK(later.start() == 201);
  }
  SECTION("gets the id back from one that has stood in for it") {
    later.come_back();
    let_lease_end(fixture);
    CHECK(old.come_back() == 201);
    CHECK(later.come_back() == 200);
  }
  SECTION("is barred by an operator's cancel, and so is one that has just been invited") {
    old.come_back();
    const std::uint64_t offer = later.offer();
    fixture.call("DELETE", path);
    CHECK(later.return_as(offer) == 410);
    CHECK(Process{fixture, offer}.start() == 410);
    stays_out(old);
    stays_out(later);
  }
}

TEST_CASE("a stand-in below a process that has left") {
  Fixture fixture;
  Process old{fixture, 1000}, later{fixture, 2000}, failed{fixture, 3000};
  for (const Process* each : {&old, &later, &failed}) each->start();
  failed.leave();
  REQUIRE(old.come_back() == 201);

  SECTION("counts as registered for a new process that sends If-None-Match") {
    CHECK(Process{fixture, 0}.return_as(4000) == 412);
  }
  SECTION("gives way to a new process whose clock is behind, and so do those that wait") {
    const std::string behind = GENERATE(as<std::string>{}, "500", "1500");
    const Process fresh{fixture, json_of(fixture.put(path, "{\"incarnation\": " + behind + "}"))["next_incarnation"]};
    CHECK(fresh.start() == 200);
    CHECK(later.told() == "registered");
  }
}

TEST_CASE("a new process whose clock is behind gets an incarnation above an evicted one") {
  Fixture fixture;
  fixture.put(path, R"({"incarnation": 1000})");
  fixture.call("DELETE", path + "?incarnation=1000");
  fixture.put(path, R"({"incarnation": 2000})");
  fixture.registry.advance(std::chrono::seconds(91));
  CHECK(json_of(fixture.put(path, R"({"incarnation": 500})"))["next_incarnation"].get<int>() > 2000);
}

TEST_CASE("a replaced process may return when its replacement has gone, wherever that ran") {
  Fixture fixture;
  Process server{fixture, 1000}, later{fixture, 2000};
  const auto answer = [&] { return json_of(server.renew(R"({"address": "192.0.2.1", "port": 80})")); };
  const auto check_return = [&](const std::string& replacement) {
    const Json told = answer();
    CHECK(told["replacement"] == replacement);
    CHECK(server.return_as(told["next_incarnation"].get<std::uint64_t>()) == 201);
  };
  const std::string status = GENERATE(as<std::string>{}, "UP", "STARTING", "DOWN", "OUT_OF_SERVICE");
  CAPTURE(status);
  REQUIRE(server.start() == 201);
  const Json registration{{"incarnation", 2000}, {"address", "192.0.2.2"}, {"port", 80}, {"status", status}};
  REQUIRE(fixture.put(path, registration.dump()).status == 200);
  CHECK(answer()["replacement"] == "registered");

  SECTION("it leaves") {
    later.leave();
    check_return("left");
  }
  SECTION("it is evicted") {
    fixture.registry.advance(std::chrono::seconds(91));
    check_return("evicted");
  }
}
