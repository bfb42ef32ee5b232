// Goal: what an operator sets through Nacos's API begins, is replaced and ends as in Nacos, and drains keep their
// rules. Method: the requests of release scripts, between the registrations of a program.
#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include "server/api/nacos/marks.hpp"
#include "server/core/merge/draft.hpp"
#include "server/core/values/status_rules.hpp"
#include "tests/unit/api/nacos/fixture.hpp"

namespace muster::test::nacos {

using namespace std::chrono_literals;

namespace {

struct Marked : Node {
  Marked() { start(); }

  void start() { client.add("Orders", {{"weight", 5}, {"metadata", {{"a", "1"}}}}); }
  void write(const std::string& method, const std::string& form, const std::string& path = {}) {
    REQUIRE(http(method, "/v1/ns/instance" + path + "?serviceName=Orders&ip=10.0.0.5&port=80", form).status == 200);
  }
  /// Whether it is enabled, its weight, and its metadata.
  std::string shown() {
    const Json host = Json::parse(http("GET", "/v1/ns/instance?serviceName=Orders&ip=10.0.0.5&port=80").body);
    return Json{host["enabled"], host["weight"], host["metadata"]}.dump();
  }

  const core::Key key{"orders", "10.0.0.5:80"};
  Client client{*this};
};

}  // namespace

TEST_CASE("PUT replaces the whole mark, and PATCH what it names") {
  Marked node;
  node.write("PUT", R"(enabled=false&weight=0.125&metadata={"a":"2","b, %25":"3"})");
  CHECK(node.shown() == R"([false,0.125,{"a":"2","b, %":"3"}])");
  node.write("PATCH", "weight=2");
  CHECK(node.shown() == R"([false,2.0,{"a":"2","b, %":"3"}])");
  node.write("PATCH", "metadata=c=4");
  CHECK(node.shown() == R"([false,2.0,{"a":"1","c":"4"}])");
  node.write("PUT", "");
  CHECK(node.shown() == R"([true,1.0,{"a":"1"}])");
}

TEST_CASE("a batch adds keys to the mark, and removes only those") {
  Marked node;
  node.write("PUT", "metadata=a=2,b=3", "/metadata/batch");
  node.write("PUT", R"(metadata=c=4&instances=[{"ip":"10.0.0.5","port":"80"}])", "/metadata/batch");
  node.write("PUT", R"(metadata=d=5&instances=[{"ip":"10.0.0.5","port":81}])", "/metadata/batch");
  CHECK(node.shown() == R"([true,5.0,{"a":"2","b":"3","c":"4"}])");
  node.write("DELETE", "metadata=a=,b=", "/metadata/batch");
  CHECK(node.shown() == R"([true,5.0,{"a":"1","c":"4"}])");
}

TEST_CASE("a mark wins over later registrations") {
  Marked node;
  node.client.add("Orders", {{"enabled", false}});
  node.write("PUT", "weight=5&metadata=a=1");
  node.client.add("Orders", {{"enabled", false}, {"weight", 7}, {"metadata", {{"a", "2"}, {"b", "3"}}}});
  CHECK(node.shown() == R"([true,5.0,{"a":"1","b":"3"}])");
}

TEST_CASE("what a tool only sends back does not hide the values of the next release") {
  Marked node;
  const std::string method = GENERATE("PUT", "PATCH");
  node.write(method, GENERATE(as<std::string>(), "enabled=false&weight=5&metadata=a=1", "weight=0&metadata=a=9"));
  node.write(method, "enabled=true&weight=5&metadata=a=1,b=3");
  CHECK(node.shown() == R"([true,5.0,{"a":"1","b":"3"}])");
  if (GENERATE(false, true)) node.client.remove("Orders");
  node.client.add("Orders", {{"enabled", false}, {"weight", 7}, {"metadata", {{"a", "2"}}}});
  CHECK(node.shown() == R"([false,7.0,{"a":"2","b":"3"}])");
  node.write("PATCH", "enabled=true");
  node.client.add("Orders", {{"enabled", false}});
  CHECK(node.shown() == R"([true,1.0,{"b":"3"}])");
}

TEST_CASE("the id that a client has chosen stays through a mark, and is no metadata") {
  Marked node;
  node.client.add("Orders", {{"instanceId", "worker-7"}});
  node.write("PUT", "weight=2");
  CHECK(node.hosts("Orders")[0]["instanceId"] == "worker-7");
  CHECK(node.shown() == "[true,2.0,{}]");
  node.start();
  CHECK(node.hosts("Orders")[0]["instanceId"] == node.key.id);
}

TEST_CASE("a mark outlasts its instance by a minute") {
  Marked node;
  node.write("PUT", "enabled=false&weight=2&metadata=b=3");
  node.registry.run(core::PatchMetadata{node.key, {{"of-another-api", "4"}}});
  for (int restart = 0; restart < 2; ++restart) {
    node.client.remove("Orders");
    node.client.stay(59s);
    node.start();
    CHECK(node.shown() == R"([false,2.0,{"a":"1","b":"3"}])");
  }
  SECTION("then it ends") {
    node.client.remove("Orders");
    node.client.stay(61s);
    node.start();
    CHECK(node.shown() == R"([true,5.0,{"a":"1"}])");
  }
  SECTION("what muster's commands have replaced does not return") {
    node.registry.run(core::ClearOverride{node.key});
    node.registry.run(core::PatchMetadata{node.key, {{"weight", "300"}}});
    node.client.remove("Orders");
    node.start();
    CHECK(node.shown() == R"([true,5.0,{"a":"1","b":"3"}])");
  }
}

TEST_CASE("a disabled instance stays so when a drain runs out") {
  Marked node;
  const auto drain = [&] { node.registry.run(core::SetOverride{.key = node.key, .ttl = 3s}); };
  bool stays_disabled = true;
  SECTION("that began earlier") {
    drain();
    node.write("PUT", "enabled=false");
  }
  SECTION("or later") {
    node.write("PUT", "enabled=false");
    drain();
  }
  SECTION("unless an operator had put it online") {
    node.write("PUT", "enabled=false");
    node.registry.run(core::ClearOverride{node.key});
    node.client.stay(1s);
    drain();
    stays_disabled = false;
  }
  node.client.stay(10s);
  CHECK(node.hosts("Orders").empty() == stays_disabled);
  node.write("PUT", "");
  CHECK(node.hosts("Orders").size() == 1);
}

TEST_CASE("a peer's end of the override ends the mark only if a caller has asked for it") {
  Marked node;
  node.write("PUT", "enabled=false");
  core::Entry entry = *node.registry.core().instance(node.key).entry;
  core::HybridClock peer({2, 1});
  entry.record = core::Draft::edit(entry.record, {peer, 0},
                                   [](core::Draft& record) { record.end_override(record.next_version()); });
  CHECK(api::nacos::marks_after_drains().correct(entry).empty());
  core::end_unseen_override(entry.record, core::Purpose::disabling, entry.record.override_->version);
  CHECK(api::nacos::marks_after_drains().correct(entry).size() == 1);
}

TEST_CASE("only an update with a weight replaces one that muster's command has set") {
  Marked node;
  node.registry.run(core::PatchMetadata{node.key, {{"weight", "0"}}});
  node.write("PUT", "metadata=b=2");
  CHECK(node.shown() == R"([true,0.0,{"a":"1","b":"2"}])");
  node.write("PUT", "weight=2");
  node.write("PUT", "");
  CHECK(node.shown() == R"([true,1.0,{"a":"1"}])");
}

TEST_CASE("only an update that says so ends a drain") {
  Marked node;
  node.write("PUT", "enabled=false");
  node.registry.run(core::SetOverride{node.key});
  node.write("PUT", "weight=2");
  CHECK(node.hosts("Orders").empty());
  node.write("PUT", "enabled=true");
  CHECK(node.hosts("Orders").size() == 1);
}

}  // namespace muster::test::nacos
