// Goal: scripts for each version of Nacos's HTTP API get its shapes, defaults and errors. Method: their requests.
#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include "tests/unit/api/nacos/fixture.hpp"

namespace muster::test::nacos {

using namespace std::chrono_literals;

namespace {

struct Script : Node {
  /// The data of a success.
  Json ask(const std::string& method, const std::string& target) {
    const Answer answer = http(method, target);
    INFO(target << ": " << answer.body);
    REQUIRE(answer.status == 200);
    Json body = Json::parse(answer.body);
    if (target.starts_with("/v1")) return body;
    CHECK(body.at("code") == 0);
    CHECK(body.at("message") == "success");
    return body.at("data");
  }
  /// The status and the code of a failure.
  std::pair<unsigned, int> error(const std::string& method, const std::string& target) {
    const Answer answer = http(method, target);
    return {answer.status, Json::parse(answer.body).at("code").get<int>()};
  }
  /// Shop@@Orders has one instance that serves, a disabled one, and an unhealthy one in another cluster.
  void fill() {
    for (const std::string rest : {"1", "2&enabled=false", "3&healthy=false&clusterName=east"})
      ask("POST", "/v2/ns/instance?groupName=Shop&serviceName=Orders&port=80&ip=10.0.0." + rest);
    ask("POST", "/v2/ns/instance?serviceName=carts&port=80&ip=10.0.0.4");
    ask("POST", "/v2/ns/instance?namespaceId=dev&serviceName=Orders&port=80&ip=10.0.0.5");
  }
};

}  // namespace

TEST_CASE("a release script takes an instance offline and back through version 2 or 3") {
  Script script;
  const std::string path = GENERATE("/v2/ns/instance", "/v3/admin/ns/instance");
  const std::string query = "?groupName=Shop&serviceName=Orders&ip=10.0.0.5&port=80";
  const auto called = [&] { return script.ask("GET", "/v2/ns/instance/list" + query).at("hosts").size(); };
  CHECK(script.ask("POST", path + query + "&weight=2") == "ok");
  CHECK(script.ask("GET", path + query)["weight"] == 2);
  CHECK(called() == 1);
  CHECK(script.ask("PUT", path + query + "&enabled=0") == "ok");
  CHECK(called() == 0);
  CHECK(script.ask("PUT", path + query + "&enabled=true") == "ok");
  CHECK(called() == 1);
  CHECK(script.ask("PUT", path + "/metadata/batch" + query + "&metadata=a=1") ==
        Json{{"updated", {"10.0.0.5:80:unknown:DEFAULT:ephemeral"}}});
  CHECK(script.ask("DELETE", path + query) == "ok");
  CHECK(script.error("GET", path + query) == std::pair(404u, 20'004));
  CHECK(script.error("PUT", path + query) == std::pair(400u, 21'004));
  CHECK(script.error("POST", path + query + "&weight=10001") == std::pair(400u, 21'001));
  CHECK(script.error("POST", path + query + "&enabled=perhaps") == std::pair(400u, 20'002));
  CHECK(script.error("POST", path + "?serviceName=Orders") == std::pair(400u, 10'000));
  script.set_tokens({{"reader", "read"}});
  CHECK(script.error("PUT", path + query + "&accessToken=reader") == std::pair(403u, 10'001));
}

TEST_CASE("a client of version 3 registers, renews and lists its own cluster") {
  Script script;
  script.registry.node().restored({}, {});  // otherwise an unknown heartbeat is a sign that data was lost
  const std::string target = "/v3/client/ns/instance?serviceName=Orders&ip=10.0.0.5&port=80";
  CHECK(script.error("POST", target + "&heartBeat=true") == std::pair(200u, 21'003));
  script.ask("POST", target);
  for (int round = 0; round < 4; ++round) {
    script.registry.advance(5s);
    CHECK(script.ask("POST", target + "&heartBeat=true") == "ok");
  }
  script.ask("POST", "/v3/client/ns/instance?serviceName=Orders&ip=10.0.0.6&port=80&clusterName=east");
  const std::string list = "/v3/client/ns/instance/list?serviceName=Orders";
  CHECK(ips(script.ask("GET", list)) == Texts{"10.0.0.5"});
  CHECK(ips(script.ask("GET", list + "&clusterName=east")) == Texts{"10.0.0.6"});
  script.ask("DELETE", target);
  CHECK(script.ask("GET", list) == Json::array());
}

TEST_CASE("the catalog has the instances that callers do not get") {
  Script script;
  script.fill();
  const std::string name = "?serviceName=Shop@@Orders";
  const Json page = script.ask("GET", "/v1/ns/catalog/instances" + name + "&clusterName=DEFAULT&pageNo=2&pageSize=1");
  CHECK(page["count"] == 2);
  CHECK(ips(page["list"]) == Texts{"10.0.0.2"});
  CHECK(page["list"][0]["enabled"] == false);
  CHECK(ips(script.ask("GET", "/v2/ns/catalog/instances" + name + "&enabledOnly=false")["instances"]) ==
        Texts{"10.0.0.2"});
  CHECK(script.ask("GET", "/v2/ns/catalog/instances" + name + "&healthyOnly=true")["count"] == 2);
  CHECK(ips(script.ask("GET", "/v3/admin/ns/instance/list" + name)) == Texts{"10.0.0.1", "10.0.0.2"});
  CHECK(script.ask("GET", "/v3/admin/ns/instance/list" + name + "&clusterName=east&healthyOnly=true").empty());
  CHECK(script.http("GET", "/v1/ns/catalog/instances" + name + "&clusterName=west").status == 404);
  CHECK(script.error("GET", "/v3/admin/ns/instance/list?serviceName=none") == std::pair(404u, 20'004));
  CHECK(script.http("GET", "/v2/ns/instance/statuses/dev%23%23DEFAULT_GROUP@@Orders").body ==
        R"({"ips":["10.0.0.5:80_true"]})");
}

TEST_CASE("services are read and searched in each version") {
  Script script;
  script.fill();
  const std::string name = "?groupName=Shop&serviceName=Orders";
  CHECK(script.ask("GET", "/v1/ns/service" + name)["clusters"][1]["name"] == "east");
  CHECK(script.ask("GET", "/v1/ns/catalog/service" + name)["service"]["groupName"] == "Shop");
  CHECK(script.ask("GET", "/v2/ns/service" + name)["namespace"] == "public");
  CHECK(script.ask("GET", "/v3/admin/ns/service" + name)["clusterMap"].size() == 2);
  CHECK(script.error("GET", "/v2/ns/service?serviceName=Orders") == std::pair(400u, 21'008));
  CHECK(script.ask("GET", "/v2/ns/service/list") == Json{{"count", 1}, {"services", {"carts"}}});
  CHECK(script.ask("GET", "/v1/ns/catalog/services?pageNo=1&pageSize=10&serviceNameParam=O.*rs") ==
        Json::parse(R"({"count":1,"serviceList":[{"name":"Orders","groupName":"Shop","clusterCount":2,"ipCount":3,
          "healthyInstanceCount":2,"triggerFlag":"false"}]})"));
  const Json detailed = script.ask("GET", "/v1/ns/catalog/services?withInstances=true&groupNameParam=Sh");
  CHECK(detailed.at(0)["clusterMap"]["east"]["hosts"][0]["valid"] == false);
  const Json page = script.ask("GET", "/v3/admin/ns/service/list?pageNo=2&pageSize=1");
  CHECK(Json{page["totalCount"], page["pageNumber"], page["pagesAvailable"], page["pageItems"][0]["name"]} ==
        Json{2, 2, 2, "Orders"});
  CHECK(script.ask("GET", "/v1/ns/service/names?expr=Ord") ==
        Json::parse(R"({"count":2,"META-INF/services":{"dev":["DEFAULT_GROUP@@Orders"],"public":["Shop@@Orders"]}})"));
  for (int at = 0; at < 25; ++at) script.ask("POST", "/v2/ns/instance?ip=a&port=1&serviceName=" + std::to_string(at));
  CHECK(script.ask("GET", "/v2/ns/service/list")["services"].size() == 20);
}

TEST_CASE("a route that is left out is named, and is not taken for a missing service") {
  Node node;
  for (const std::string path : {"/v1/ns/service/subscribers", "/v2/ns/client/list", "/v3/admin/ns/ops/switches",
                                 "/v3/ns/instance", "/v1/console/namespaces"}) {
    const Answer answer = node.http("PUT", path + "?serviceName=a");
    CHECK(answer.status == 501);
    CHECK_THAT(answer.body, Catch::Contains("PUT /nacos" + path));
  }
}

TEST_CASE("a refusal names what to use") {
  Node node;
  CHECK_THAT(node.http("GET", "/prometheus/namespaceId/dev").body, Catch::Contains("/prometheus/targets"));
  CHECK_THAT(node.http("GET", "/actuator/prometheus").body, Catch::Contains("/metrics"));
  CHECK_THAT(node.http("GET", "/v1/ns/service/subscribers").body, Catch::Contains("/v1/watchers"));
}

TEST_CASE("a service can be created without settings, and removed without instances") {
  Node node;
  const std::string base = GENERATE("/v1/ns", "/v2/ns", "/v3/admin/ns"), path = base + "/service?serviceName=a";
  for (const std::string method : {"POST", "PUT"}) {
    for (const std::string form : {"", "protectThreshold=0.0&metadata=a=1", R"(selector={"type":"none"})",
                                   R"(selector=%257B"type":"label","expression":""})"})
      CHECK(node.http(method, path, form).status == 200);
    for (const std::string form : {"protectThreshold=0.5", R"(selector={"type":"label","expression":"a=b"})"})
      CHECK(node.http(method, path, form).status == 501);
    CHECK(node.http(method, base + "/service").status == 400);
  }
  CHECK(node.http("DELETE", path).status == 200);
  REQUIRE(node.http("POST", base + "/instance?serviceName=a&ip=10.0.0.5&port=80").status == 200);
  CHECK(node.http("DELETE", path).status == 400);
}

TEST_CASE("pages of services follow new names and new instances, also while the number of services stays") {
  Script script;
  const std::string instance = "/v2/ns/instance?port=80&serviceName=";
  const auto names = [&] { return script.ask("GET", "/v2/ns/service/list").at("services").dump(); };
  const auto hosts = [&] {
    return script.ask("GET", "/v1/ns/catalog/services?pageNo=1&pageSize=10")["serviceList"][0]["ipCount"].get<int>();
  };
  script.ask("POST", instance + "carts&ip=10.0.0.1");
  CHECK(names() == R"(["carts"])");
  script.ask("DELETE", instance + "carts&ip=10.0.0.1");
  script.ask("POST", instance + "orders&ip=10.0.0.2");
  CHECK(names() == R"(["orders"])");
  CHECK(hosts() == 1);
  script.ask("POST", instance + "orders&ip=10.0.0.3");
  CHECK(names() == R"(["orders"])");
  CHECK(hosts() == 2);
}

}  // namespace muster::test::nacos
