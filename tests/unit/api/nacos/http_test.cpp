// Goal: Java 1.x and Node can use the HTTP API. Method: the requests that they send, and their mistakes.
#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include "server/api/nacos/parameters.hpp"
#include "server/core/merge/merge.hpp"
#include "tests/unit/api/nacos/fixture.hpp"

namespace muster::test::nacos {

using namespace std::chrono_literals;

namespace {

constexpr const char* orders_place = "serviceName=DEFAULT_GROUP%40%40Orders&ip=10.0.0.5&port=80";

Json beat(Node& node, const std::string& form = {}) {
  const Answer answer = node.http("PUT", std::string("/v1/ns/instance/beat?") + orders_place, form);
  CHECK_THAT(answer.content_type, Catch::StartsWith("application/json"));
  return Json::parse(answer.body);
}

Answer write_orders(Node& node, const std::string& method, const std::string& form = {}) {
  return node.http(method, std::string("/v1/ns/instance?") + orders_place, form);
}

}  // namespace

TEST_CASE("query and form are merged, and read leniently") {
  Node node;
  CHECK(write_orders(node, "POST", "encoding=UTF-8&&nofix&weight=&port=81&enable=true&metadata=a=1,b=100%").body ==
        "ok");
  const Answer list =
      node.http("GET", "/v1/ns/instance/list?serviceName=Orders&groupName=&udpPort=&clusters=&healthyOnly=");
  CHECK_THAT(list.content_type, Catch::StartsWith("application/json"));
  const Json info = Json::parse(list.body);
  CHECK(info["name"] == "DEFAULT_GROUP@@Orders");
  CHECK(info["hosts"][0]["port"] == 80);
  CHECK(info["hosts"][0]["metadata"] == Json{{"a", "1"}, {"b", "100%"}});
  CHECK(write_orders(node, "DELETE", "clusterName=DEFAULT").body == "ok");
  CHECK(node.hosts("Orders").empty());
  CHECK(write_orders(node, "DELETE").body == "ok");
}

TEST_CASE("names are not decoded, empty values are skipped, and a value with a wrong escape stays as it is") {
  const api::nacos::Parameters parameters("a=&a&a=1&a=2&b=x+y%2B&c=x+y%&%64=1", " e=1 &a=3");
  CHECK(parameters.text("a") == "1");
  CHECK(parameters.text("b") == "x y+");
  CHECK(parameters.text("c") == "x+y%");
  CHECK(parameters.text("d").empty());
  CHECK(parameters.text("%64") == "1");
  CHECK(parameters.text("e") == "1");
  CHECK_FALSE(parameters.failure());
}

TEST_CASE("a script may have blanks around its values, and other words for booleans") {
  Node node;
  const std::string target = "/v1/ns/instance?serviceName=Orders%0D%0A&ip=10.0.0.5+&port=%2080&clusterName=+";
  CHECK(node.http("POST", target, "enabled=yes&healthy=T").body == "ok");
  CHECK(node.entry("orders"));
  CHECK(node.hosts("Orders&healthyOnly=true").size() == 1);
  CHECK(node.http("PUT", target, "enabled=0").body == "ok");
  CHECK(node.hosts("Orders").empty());
}

TEST_CASE("a mark changes the times of the heartbeats, until it is replaced") {
  Node node;
  write_orders(node, "POST");
  write_orders(node, "PUT",
               "metadata=preserved.heart.beat.interval=20000,preserved.heart.beat.timeout=50000,"
               "preserved.ip.delete.timeout=90000");
  CHECK(beat(node)["clientBeatInterval"] == 20'000);
  node.registry.advance(45s);
  CHECK(node.hosts("Orders").size() == 1);
  write_orders(node, "PUT");
  CHECK(beat(node)["clientBeatInterval"] == 5'000);
  node.registry.advance(16s);
  CHECK(node.hosts("Orders").empty());
}

TEST_CASE("a drained instance is left out, also while it says that it is unhealthy") {
  Node node;
  write_orders(node, "POST", "healthy=false");
  node.registry.run(core::SetOverride{{"orders", "10.0.0.5:80"}});
  CHECK(node.hosts("Orders").empty());
  CHECK(Json::parse(write_orders(node, "GET").body)["enabled"] == false);
}

TEST_CASE("a refused update changes nothing") {
  Node node;
  CHECK(write_orders(node, "PUT").status == 400);
  CHECK(write_orders(node, "GET").status == 404);
  write_orders(node, "POST", "enabled=false");
  CHECK(write_orders(node, "PUT", "weight=-1&enabled=true").status == 400);
  CHECK(node.hosts("Orders").empty());
}

TEST_CASE("wrong parameters are named") {
  Node node;
  for (const std::string wrong :
       {"weight=nan", "weight=10001", "healthy=1", "metadata={", "metadata=a", "metadata=a=%ff"}) {
    const Answer answer = write_orders(node, "POST", wrong);
    CHECK(answer.status == 400);
    CHECK_THAT(answer.body, Catch::Contains(wrong.substr(0, wrong.find('='))));
  }
  CHECK(node.http("POST", "/v1/ns/instance?serviceName=a&ip=10.0.0.5").body == "port is missing");
  CHECK(write_orders(node, "LOCK").header("Allow") == "GET, HEAD, POST, PUT, DELETE, PATCH, OPTIONS");
  CHECK_THAT(write_orders(node, "LOCK").body, Catch::Contains("POST, PUT"));
  CHECK_THAT(node.http("POST", "/v1/ns/instance", R"({"serviceName":"a"})").body, Catch::Contains("as a form"));
  CHECK(node.http("GET", "/v9/ns/instance/list").status == 404);
  CHECK(node.registry.node().gauges().instances == 0);
}

TEST_CASE("an instance ends when Nacos would stop its callers") {
  Node node;
  write_orders(node, "POST");
  node.registry.advance(14s);
  CHECK(beat(node) == Json{{"code", 10'200}, {"clientBeatInterval", 5'000}, {"lightBeatEnabled", true}});
  node.registry.advance(14s);
  CHECK(node.entry("orders"));
  node.registry.advance(2s);
  CHECK_FALSE(node.entry("orders"));
  node.registry.advance(15s);
  CHECK(beat(node)["code"] == 20'404);
  write_orders(node, "POST", R"(metadata={"preserved.heart.beat.interval":"1000","preserved.ip.delete.timeout":3000})");
  CHECK(beat(node)["clientBeatInterval"] == 1'000);
  node.registry.advance(4s);
  CHECK_FALSE(node.entry("orders"));
}

TEST_CASE("a heartbeat with a beat registers an unknown instance, and changes no known one") {
  Node node;
  CHECK(beat(node, R"(beat={"ip":"10.0.0.5","port":"80","cluster":"DEFAULT","weight":2,"metadata":{}})")["code"] ==
        10'200);
  CHECK(beat(node, R"(beat={"ip":"10.0.0.5","port":80,"weight":3})")["code"] == 10'200);
  CHECK(node.hosts("Orders")[0]["weight"] == 2);
}

TEST_CASE("what a heartbeat brings back loses to a registration that its node has missed") {
  Node reviving, informed;
  for (Node* node : {&reviving, &informed}) {
    write_orders(*node, "POST", "metadata=version=1");
    node->registry.advance(5s);
  }
  write_orders(informed, "POST", "metadata=version=2");
  reviving.registry.advance(15s);
  REQUIRE_FALSE(reviving.entry("orders"));
  REQUIRE(beat(reviving)["code"] == 10'200);
  const core::Record merged = core::merge(reviving.entry("orders")->record, informed.entry("orders")->record);
  CHECK(core::is_live(merged));
  CHECK(*merged.registration->payload == *informed.entry("orders")->record.registration->payload);
}

TEST_CASE("a registration outranks that of a connection that has ended") {
  Node node;
  Client(node).add("Orders");
  const auto before = node.entry("orders")->record.registration->rank;
  node.registry.advance(10s);
  REQUIRE(node.entry("orders"));
  write_orders(node, "POST", "metadata=version=2");
  CHECK(node.entry("orders")->record.registration->rank > before + 9'000);
}

TEST_CASE("a registration that only disables its instance outranks earlier ones too") {
  Node node;
  write_orders(node, "POST", "enabled=true");
  const auto before = node.entry("orders")->record.registration->rank;
  node.registry.advance(5s);
  write_orders(node, "POST", "enabled=false");
  CHECK(node.entry("orders")->record.registration->rank > before + 4'000);
}

TEST_CASE("an operator's weight survives a changed registration") {
  Node node;
  write_orders(node, "POST", "weight=2");
  write_orders(node, "PUT", "weight=4");
  node.registry.advance(5s);
  write_orders(node, "POST", "weight=3&metadata=version=2");
  node.registry.advance(5s);
  CHECK(node.hosts("Orders")[0]["weight"] == 4);
}

TEST_CASE("over HTTP, a program is one instance, whichever of its requests name a cluster") {
  Node node;
  const std::string plain_beat = R"(beat={"ip":"10.0.0.5","port":80,"weight":1})";
  const auto shown = [&] {
    const Json hosts = node.hosts("Orders");
    REQUIRE(hosts.size() == 1);
    return Json{hosts[0]["clusterName"], hosts[0]["weight"], hosts[0]["metadata"]};
  };
  write_orders(node, "POST", "clusterName=west");
  write_orders(node, "POST", "clusterName=None&weight=3&metadata=a=1");
  const Json registered{"None", 3, {{"a", "1"}}};
  for (int round = 0; round < 4; ++round) {
    node.registry.advance(5s);
    CHECK(beat(node, round % 2 == 0 ? plain_beat : "clusterName=DEFAULT")["code"] == 10'200);
    CHECK(shown() == registered);
  }
  SECTION("a heartbeat brings it back as it was, until Nacos would have removed it") {
    node.registry.advance(29s);
    CHECK(node.hosts("Orders").empty());
    const bool is_light = GENERATE(true, false);
    CHECK(beat(node, is_light ? "" : plain_beat)["code"] == 10'200);
    CHECK(shown() == registered);
  }
  CHECK(write_orders(node, "PUT", "weight=4").body == "ok");
  CHECK(shown()[1] == 4);
  write_orders(node, "DELETE");
  CHECK(beat(node)["code"] == 20'404);
}

TEST_CASE("a request over HTTP does not take the instance of a connection in another cluster for its own") {
  Node node;
  Client client(node);
  client.add("Orders", {{"clusterName", "east"}});
  CHECK(beat(node)["code"] == 20'404);
  write_orders(node, "POST");
  write_orders(node, "DELETE");
  write_orders(node, "DELETE");
  CHECK(node.entry("orders", "10.0.0.5:80:east"));
}

TEST_CASE("a heartbeat makes an instance healthy") {
  Node node;
  write_orders(node, "POST", "healthy=false");
  CHECK(node.hosts("Orders").at(0)["healthy"] == false);
  beat(node);
  CHECK(node.hosts("Orders").at(0)["healthy"] == true);
}

TEST_CASE("an update enables an instance that has registered as disabled") {
  Node node;
  Client(node).add("Orders", {{"enabled", false}});
  write_orders(node, "PUT", "enabled=true");
  Client(node).add("Orders", {{"enabled", false}});
  CHECK(node.hosts("Orders").size() == 1);
  write_orders(node, "PUT", "enabled=false");
  CHECK(node.hosts("Orders").empty());
}

TEST_CASE("an unhealthy instance is still so after it was disabled and enabled") {
  Node node;
  Client client(node);
  client.add("Orders", {{"healthy", false}});
  write_orders(node, "PUT", "enabled=false");
  CHECK(node.hosts("Orders").empty());
  write_orders(node, "PUT", "enabled=true");
  client.stay(100s);
  CHECK(node.hosts("Orders").at(0)["healthy"] == false);
}

TEST_CASE("an instance of another API is found by its address and port") {
  Node node;
  model::Instance instance;
  instance.address = "10.0.0.5";
  instance.port = {80, true};
  instance.metadata = {{"zone", "east"}};
  node.registry.run(core::Register{{"orders", "a"}, model::pack(instance)});
  const model::Payload payload = node.entry("orders", "a")->record.registration->payload;
  CHECK(Json::parse(write_orders(node, "GET").body)["instanceId"] == "a");
  CHECK(write_orders(node, "GET", "clusterName=west").status == 404);
  write_orders(node, "POST");
  CHECK(write_orders(node, "PUT", "enabled=false&weight=2").body == "ok");
  CHECK(node.hosts("Orders").empty());
  CHECK(node.entry("orders", "a")->record.registration->payload == payload);
  write_orders(node, "DELETE");
  CHECK(Json::parse(write_orders(node, "GET", "clusterName=east").body)["weight"] == 2);
  write_orders(node, "DELETE");
  CHECK(node.registry.node().gauges().instances == 0);
}

TEST_CASE("the health checks of Nacos are served") {
  Node node;
  node.set_tokens({{"reader", "read"}});
  for (const std::string check : {"readiness", "liveness"})
    CHECK(node.http("GET", "/v1/console/health/" + check).body == "OK");
  for (const char* console : {"", "/", "/index.html"}) {
    CHECK(node.http("GET", console).body == "OK");
    CHECK(node.http("HEAD", console).status == 200);
  }
  CHECK(node.http("GET", "/other.html").status == 404);
}

TEST_CASE("a long poll for configuration is held, so that it does not loop") {
  Node node;
  struct Waiting final : PatientResponder {
    void respond(api::Response response) override { status = response.status; }
    unsigned status = 0;
  } waiting;
  api::Connection connection;
  api::Request request;
  request.method = api::Method::post;
  request.target = "/nacos/v1/cs/configs/listener";
  request.caller = std::make_shared<core::Caller>();
  request.connection = &connection;
  node.api.http().handle(request, waiting);
  node.registry.advance(9s);
  CHECK(waiting.status == 0);
  node.registry.advance(1s);
  CHECK(waiting.status == 200);
}

}  // namespace muster::test::nacos
