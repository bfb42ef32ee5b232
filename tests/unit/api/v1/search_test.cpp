// Goal: the summary, pages and searches show exactly what is registered, within their limits. Method: requests to the
// API over a real core, whose clock the test moves.
#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <deque>
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "proto/model/service_name.hpp"
#include "server/api/v1/search/text_index.hpp"
#include "tests/unit/api/v1/fixture.hpp"

namespace muster::test {
namespace {

using RowNames = std::vector<std::string>;

struct Searched : Fixture {
  static std::string path(const std::string& service, const std::string& id) {
    return "/v1/services/" + service + "/instances/" + id;
  }
  void add(const std::string& service, const std::string& id, const std::string& body = "{}") {
    REQUIRE(put(path(service, id), body).status / 100 == 2);
  }
  Json page(const std::string& target) {
    const Answer answer = get(target);
    INFO(target << ": " << answer.body.substr(0, 300));
    REQUIRE(answer.status == 200);
    CHECK(answer.body.size() < 100'000);
    return json_of(answer);
  }
  /// The ids or names on all pages. Calls `between` after each page.
  RowNames walk(const std::string& target, const std::function<void()>& between = [] {}) {
    RowNames names;
    for (Json next = ""; !next.is_null(); between()) {
      const Json one = page(target + "&after=" + next.get<std::string>());
      const bool of_instances = one.contains("instances");
      for (const Json& row : one[of_instances ? "instances" : "services"])
        names.push_back(row[of_instances ? "id" : "name"].get<std::string>());
      next = one["next"];
    }
    return names;
  }
  RowNames find(const std::string& query) { return walk("/v1/instances?" + query); }

  /// One service of each health, named against their order.
  void add_troubles() {
    add("a-ok", "ok");
    add("b-reduced", "spare");
    add("b-reduced", "drained");
    put(path("b-reduced", "drained") + "/drain", R"({"reason": "kernel", "by": "alice"})");
    add("c-degraded", "late", R"({"lease": {"interval_s": 1, "duration_s": 60}})");
    add("d-down", "down", R"({"status": "DOWN"})");
    add("d-down", "starting", R"({"status": "STARTING"})");
    registry.advance(std::chrono::seconds(10));
  }
};

}  // namespace

TEST_CASE("the summary counts the states, and names troubled services") {
  Searched fixture;
  CHECK(fixture.page("/v1/summary")["instances"] == 0);
  fixture.add_troubles();
  Json summary = fixture.page("/v1/summary");
  REQUIRE(summary["troubled"].size() == 2);
  CHECK(summary["troubled"][0]["name"] == "d-down");
  CHECK(summary["troubled"][1]["late"] == 1);
  summary.erase("troubled");
  CHECK(summary["statuses"].size() == 4);
  CHECK(summary["statuses"]["UP"] == 3);
  summary.erase("statuses");
  CHECK(summary == Json::parse(R"({"services": 4, "instances": 6, "late": 1, "preserved": 0, "unreachable": 0,
      "drained": 1, "health": {"down": 1, "gone": 0, "degraded": 1, "reduced": 1, "ok": 1, "ended": 0},
      "overdue_hosts": [], "certificate": null})"));
}

TEST_CASE("pages of services begin with the worst, and the plain list keeps its form") {
  Searched fixture;
  fixture.add_troubles();
  CHECK(fixture.walk("/v1/services?limit=1") == RowNames{"d-down", "c-degraded", "b-reduced", "a-ok"});
  CHECK(fixture.walk("/v1/services?q=ED+-d") == RowNames{"c-degraded"});
  CHECK(fixture.walk("/v1/services?health=ok,Down") == RowNames{"d-down", "a-ok"});
  CHECK(fixture.page("/v1/services?limit=1")["total"] == 4);
  CHECK(fixture.page("/v1/services?q=b-redcued")["suggestion"] == "b-reduced");
  CHECK(fixture.page("/v1/instances?service=B-Redcued")["suggestion"] == "b-reduced");
  CHECK_FALSE(fixture.page("/v1/instances?service=b-reduced&status=DOWN").contains("suggestion"));
  CHECK(fixture.page("/v1/services")["services"][0]["name"] == "a-ok");
  const std::string long_name = std::string(100, 'x') + "-orders-" + std::string(100, 'y');
  fixture.add(long_name, "a");
  CHECK(fixture.page("/v1/instances?service=" + std::string(long_name).erase(103, 1))["suggestion"] == long_name);
}

TEST_CASE("tags of pages change with lease states, but not with renewals or rows elsewhere") {
  Searched fixture;
  fixture.add("orders", "a", R"({"lease": {"interval_s": 5, "duration_s": 60}})");
  const std::string target = GENERATE("/v1/summary", "/v1/services?q=orders", "/v1/instances?service=orders");
  const auto tag = [&] { return fixture.get(target).header("ETag").value(); };
  const std::string first = tag();
  fixture.registry.advance(std::chrono::seconds(1));
  fixture.put(std::string(instance_path) + "/renew");
  CHECK(send(fixture.api, {"GET", target, {}, {{"If-None-Match", first}}}).status == 304);
  fixture.registry.advance(std::chrono::seconds(20));
  CHECK(tag() != first);
  fixture.put(std::string(instance_path) + "/renew");
  CHECK(tag() == first);
  fixture.add("mail", "b");
  CHECK((tag() == first) == (target != "/v1/summary"));
}

TEST_CASE("a search finds words in every field, and exact values only in theirs") {
  Searched fixture;
  const std::string padding(GENERATE(0U, 2000U), 'x');
  fixture.add("orders", "One",
              R"({"address": "10.0.0.1", "port": 8080, "host_name": "Web.example", "zone": "eu-a",
      "metadata": {"Team": "Köln", "padding": ")" +
                  padding + R"("}})");
  fixture.add("orders", "two", R"({"address": "10.0.0.11", "zone": "eu-ab", "metadata": {"peer": "10.0.0.1"}})");
  fixture.add("mail", "three", R"({"address": "fd00::7", "secure_port": 443})");
  fixture.call("PATCH", Searched::path("orders", "two") + "/metadata", R"({"weight": "5"})");
  const std::vector<std::pair<std::string, RowNames>> cases{
      {"q=", {"three", "One", "two"}},
      {"q=ORDER", {"One", "two"}},
      {"q=one", {"One"}},
      {"q=10.0.0.1", {"One", "two"}},
      {"q=10.0.0.1:8080", {"One"}},
      {"q=%5Bfd00::7%5D:443", {"three"}},
      {"q=+web.EX++eu-a+", {"One"}},
      {"q=team%3DK%C3%96LN", {"One"}},
      {"q=weight%3D5", {"two"}},
      {"q=web+two", {}},
      {"service=MAIL&service=none", {"three"}},
      {"id=one", {}},
      {"id=One&id=b&id=c&id=d&id=two", {"One", "two"}},
      {"address=10.0.0.1", {"One"}},
      {"address=FD00:0::7", {"three"}},
      {"address=10.0.0.8/29&address=fd00::/16", {"three", "two"}},
      {"address=::ffff:10.0.0.1", {"One"}},
      {"host=FD00:0::7", {"three"}},
      {"host=web.EXAMPLE&host=10.0.0.11", {"One", "two"}},
      {"zone=eu-a", {"One"}},
      {"zone=", {"three"}},
      {"meta.Team=K%C3%B6ln", {"One"}},
      {"meta.team=K%C3%B6ln", {}},
      {"meta.weight=5&meta.peer=10.0.0.1&overridden=true", {"two"}}};
  for (const auto& [query, ids] : cases) {
    INFO(query);
    CHECK(fixture.find(query) == ids);
  }
  CHECK(fixture.get("/v1/instances?service=orders,mail").header("Muster-Warning"));
}

TEST_CASE("searches fold every character as service names are folded") {
  for (int c = 0; c < 256; ++c) {
    for (std::size_t before = 0; before < 10; ++before) {
      const std::string text = std::string(before, 'Z') + static_cast<char>(c) + "A";
      REQUIRE(api::v1::folded(text) == model::service_key(text));
    }
  }
  CHECK(api::v1::folded("MORE THAN EIGHT: GRÖSSE Größe") == "more than eight: grösse grösse");
}

TEST_CASE("instances are selected and ordered by their state") {
  Searched fixture;
  fixture.add_troubles();
  CHECK(fixture.find("order=health&limit=1") == RowNames{"late", "down", "drained", "starting", "ok", "spare"});
  CHECK(fixture.find("health=paused") == RowNames{"drained", "starting"});
  CHECK(fixture.find("status=down,starting") == RowNames{"down", "starting"});
  CHECK(fixture.find("lease=late,preserved&unreachable=false") == RowNames{"late"});
  CHECK(fixture.find("status=down&status=starting&health=failing&health=ok") == RowNames{"down"});
  CHECK(fixture.find("drained=true") == RowNames{"drained"});
  const Json counted = fixture.page("/v1/instances?limit=0&drained=false&service=b-reduced");
  CHECK(counted["total"] == 1);
  CHECK(counted["instances"].empty());
  CHECK(counted["services"]["b-reduced"]["instances"] == 2);
  CHECK(counted["services"]["b-reduced"]["matched_up"] == 1);
}

TEST_CASE("a row says why it is not UP, since when and by whom, and can be sent back") {
  Searched fixture;
  fixture.add_troubles();
  const auto row = [&](const std::string& id) { return fixture.page("/v1/instances?id=" + id)["instances"][0]; };
  CHECK(row("ok")["why"].empty());
  const Json late = row("late");
  CHECK(late["why"][0]["cause"] == "late");
  CHECK(late["why"][0]["by"] == late["home_node"]);
  CHECK(late["why"][0]["since"] > "2025-10-09T08:53:20.000Z");
  CHECK(late["why"][0]["since"] < "2025-10-09T08:53:30.000Z");
  fixture.put(Searched::path("b-reduced", "drained") + "/status", R"({"status": "DOWN"})");
  CHECK(row("drained")["why"] == Json::parse(R"([
      {"cause": "reported", "since": "2025-10-09T08:53:30.000Z", "by": null},
      {"cause": "drained", "since": "2025-10-09T08:53:20.000Z", "by": "alice"}])"));
  CHECK(fixture.put(Searched::path("b-reduced", "drained"), row("drained").dump()).status == 200);
}

TEST_CASE("a reported status keeps its time until it changes") {
  Searched fixture;
  const auto since_after = [&](const std::string& body) {
    fixture.add("orders", "a", body);
    Json since = fixture.page("/v1/instances")["instances"][0]["why"][0]["since"];
    fixture.registry.advance(std::chrono::seconds(1));
    return since;
  };
  CHECK(since_after(R"({"status": "DOWN"})") == "2025-10-09T08:53:20.000Z");
  CHECK(since_after(R"({"status": "DOWN", "metadata": {"x": "1"}})") == "2025-10-09T08:53:20.000Z");
  CHECK(since_after(R"({"status": "DOWN", "metadata": {"x": "2"}})") == "2025-10-09T08:53:20.000Z");
  CHECK(since_after(R"({"status": "STARTING"})") == "2025-10-09T08:53:23.000Z");
  CHECK(since_after(R"({"status": "DOWN"})") == "2025-10-09T08:53:24.000Z");
}

TEST_CASE("changes between pages neither skip nor repeat other rows") {
  const std::string target = GENERATE("/v1/instances?limit=70", "/v1/instances?order=health", "/v1/services?limit=7");
  Searched fixture;
  std::multiset<std::string> expected;
  for (int i = 0; i < 600; ++i) {  // several segments
    const std::string service = "s" + std::to_string(i % 30), id = "i" + std::to_string(i);
    fixture.add(service, id, i % 45 == 0 ? R"({"status": "DOWN"})" : "{}");
    if (target.starts_with("/v1/instances")) expected.insert(id);
    if (target.starts_with("/v1/services") && i < 30) expected.insert(service);
  }
  int turn = 0;
  RowNames seen = fixture.walk(target, [&] {
    fixture.call("DELETE", Searched::path("s" + std::to_string(turn) + "x", "x"));
    ++turn;
    fixture.add("s" + std::to_string(turn) + "x", "x", R"({"status": "DOWN"})");
    fixture.add("ax", std::to_string(turn) + "x");
  });
  std::erase_if(seen, [](const std::string& name) { return name.ends_with('x'); });
  CHECK(std::multiset<std::string>(seen.begin(), seen.end()) == expected);
}

TEST_CASE("pages stay small with large metadata and long names") {
  Searched fixture;
  Json body;
  for (const char* key : {"a", "b", "c", "d", "e", "f", "g"}) body["metadata"][key] = std::string(4000, '\x01');
  body["metadata"]["weight"] = "7";
  fixture.add("large", "a", body.dump());
  const Json row = fixture.page("/v1/instances?service=large")["instances"][0];
  CHECK(row["truncated"] == true);
  CHECK(row["metadata"] == Json::parse(R"({"weight": "7"})"));
  CHECK(fixture.put(Searched::path("large", "a"), row.dump()).status == 400);
  for (int i = 0; i < 300; ++i) fixture.add(std::string(250, 's') + std::to_string(i), std::string(500, 'i'));
  CHECK(fixture.find("limit=1000").size() == 301);
  CHECK(fixture.walk("/v1/services?limit=1000").size() == 301);
}

TEST_CASE("a wrong parameter of a page is named") {
  Searched fixture;
  fixture.add_troubles();
  std::string many = "/v1/instances?id=a";
  for (int i = 0; i < 100; ++i) many += "&id=a";
  const std::string by_name = fixture.page("/v1/instances?limit=1")["next"].get<std::string>();
  const std::vector<std::pair<std::string, std::string>> cases{{"/v1/summary?limit=1", "limit"},
                                                               {"/v1/services?limit=0", "limit"},
                                                               {"/v1/services?limit=1&wait_ms=5", "wait_ms"},
                                                               {"/v1/services?limt=1", "limt"},
                                                               {"/v1/services?health=failing", "health"},
                                                               {"/v1/services?after=orders", "after"},
                                                               {"/v1/services?after=" + by_name, "after"},
                                                               {"/v1/instances?order=health&after=" + by_name, "after"},
                                                               {"/v1/instances?after=n0-100", "after"},
                                                               {"/v1/instances?limit=1001", "limit"},
                                                               {"/v1/instances?limit=-1", "limit"},
                                                               {"/v1/instances?q=" + std::string(201, 'a'), "q"},
                                                               {"/v1/instances?q=1+2+3+4+5+6+7+8+9", "q"},
                                                               {"/v1/instances?drained", "drained"},
                                                               {"/v1/instances?lease=", "lease"},
                                                               {"/v1/instances?order=id", "order"},
                                                               {"/v1/instances?adress=1", "adress"},
                                                               {"/v1/instances?address=foo", "address"},
                                                               {"/v1/instances?limit=1&limit=2", "limit"},
                                                               {"/v1/overrides?limit=0", "limit"},
                                                               {many, "id"}};
  for (const auto& [target, field] : cases) {
    INFO(target);
    const Answer answer = fixture.get(target);
    REQUIRE(answer.status == 400);
    CHECK(json_of(answer)["field"] == field);
  }
}

TEST_CASE("equal searches share a job, searches use few places in the background, and too many are refused") {
  struct Held final : api::Background {
    std::vector<std::function<void()>> jobs;
    bool run(std::function<void()> job, std::function<void()> done) override {
      jobs.emplace_back([job = std::move(job), done = std::move(done)] { job(), done(); });
      return true;
    }
  } held;
  struct Counting final : PatientResponder {
    std::multiset<unsigned> statuses;
    void respond(api::Response response) override { statuses.insert(response.status); }
  } responder;
  Fixture fixture;
  api::v1::NativeApi native(fixture.registry, held, fixture.access, fixture.settings, {});
  api::Connection connection;
  api::Request request;
  request.connection = &connection;
  request.method = api::Method::get;
  request.target = "/v1/summary";
  request.caller = std::make_shared<const core::Caller>();
  for (int i = 0; i < 260; ++i) native.handle(request, responder);
  CHECK(held.jobs.size() == 1);
  std::deque<std::string> targets;
  for (int i = 0; i < 262; ++i) {
    request.target = targets.emplace_back("/v1/instances?id=" + std::to_string(i));
    native.handle(request, responder);
  }
  CHECK(responder.statuses.count(503) == 3);
  while (!held.jobs.empty()) {
    REQUIRE(held.jobs.size() <= 4);
    for (const auto& job : std::exchange(held.jobs, {})) job();
  }
  CHECK(responder.statuses.count(200) == 260 + 259);

  fixture.background.full = true;
  CHECK(fixture.get("/v1/summary").status == 503);
  fixture.background.full = false;
  CHECK(fixture.get("/v1/summary").status == 200);
}

}  // namespace muster::test
