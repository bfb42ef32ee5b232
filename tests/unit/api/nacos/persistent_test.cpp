// Goal: persistent instances are checked instances, and Nacos's requests treat them as Nacos does. Method: requests
// over HTTP and gRPC. No check is run here; tests/functional/parts/test_nacos.py has real ports.
#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include "server/core/values/checked_record.hpp"
#include "tests/unit/api/nacos/fixture.hpp"

namespace muster::test::nacos {

using namespace std::chrono_literals;

namespace {

core::Settings settings_with_checks() {
  core::Settings settings = NodeRegistry::default_settings();
  settings.checks.allow = {*model::parse_ip_network("10.0.0.0/24"), *model::parse_ip_network("fd00::/64")};
  return settings;
}

struct Checking : Node {
  Checking() : Node(settings_with_checks()) {
    api::nacos::Settings settings;
    settings.allows_checks = true;
    api.reconfigure(settings);
  }

  Answer write(const std::string& method, const std::string& form, const std::string& path = "/instance") {
    return http(method, "/v1/ns" + path, form + "&serviceName=db&ip=10.0.0.5&port=80");
  }
  void add(const std::string& form = {}) { REQUIRE(write("POST", form + "&ephemeral=false").body == "ok"); }
  Answer set_checker(const std::string& checker, const std::string& more = {}) {
    return write("PUT", more + "&clusterName=DEFAULT&checkPort=81&useInstancePort4Check=true&healthChecker=" + checker,
                 "/cluster");
  }
  core::CheckTarget target(const std::string& id = "10.0.0.5:80") {
    REQUIRE(entry("db", id));
    return core::check_target_of(*entry("db", id)->record.registration->payload);
  }
  /// Whether it is enabled, and whether it is healthy.
  Json state() {
    const Json host = Json::parse(write("GET", "").body);
    return {host["enabled"], host["healthy"]};
  }
};

Json write_over_grpc(Client& client, const std::string& request, const std::string& type) {
  const Json instance{{"ip", "10.0.0.5"}, {"port", 80}, {"ephemeral", false}};
  return client.call(request, {{"serviceName", "db"}, {"type", type}, {"instance", instance}});
}

}  // namespace

TEST_CASE("a persistent instance is healthy at once, and stays until it is deregistered as such") {
  Checking node;
  const std::string path = GENERATE("/v1/ns", "/v2/ns", "/v3/client/ns", "/v3/admin/ns");
  const std::string target = path + "/instance?serviceName=db&ip=10.0.0.5&port=80";
  CHECK(node.http("POST", target + "&ephemeral=false&weight=2").status == 200);
  CHECK(node.target().check.kind == model::CheckKind::tcp);
  for (const auto wait : {0s, 200s}) {
    node.registry.advance(wait);
    const Json host = node.hosts("db").at(0);
    CHECK(Json{host["ephemeral"], host["healthy"], host["weight"], host["metadata"]}.dump() == "[false,true,2.0,{}]");
  }
  CHECK(node.http("DELETE", target).status == 200);
  CHECK(node.entry("db"));
  CHECK(node.http("DELETE", target + "&ephemeral=false").status == 200);
  CHECK_FALSE(node.entry("db"));
  node.http("POST", target);
  node.http("DELETE", target + "&ephemeral=false");
  CHECK(node.entry("db"));
}

TEST_CASE("a persistent instance does not belong to the connection that has registered it") {
  Checking node;
  const std::string request = GENERATE("PersistentInstanceRequest", "InstanceRequest");
  Client first(node);
  CHECK(write_over_grpc(first, request, "registerInstance")["success"] == true);
  CHECK(first.remove("db")["success"] == true);
  CHECK(first.add_batch("db", Json::parse(R"([{"ip":"10.0.0.6","port":80,"ephemeral":false}])"))["errorCode"] == 400);
  first.leave();
  node.registry.advance(100s);
  CHECK(ips(node.hosts("db")) == Texts{"10.0.0.5"});
  Client second(node);
  CHECK(write_over_grpc(second, request, "other")["errorCode"] == 400);
  CHECK(write_over_grpc(second, request, "deregisterInstance")["type"] == "deregisterInstance");
  CHECK_FALSE(node.entry("db"));
  node.set_tokens({{"reader", "read"}});
  second.token = "reader";
  CHECK(write_over_grpc(second, request, "registerInstance")["errorCode"] == 403);
}

TEST_CASE("a persistent registration replaces an ephemeral one, and is not replaced by one") {
  Checking node;
  Client client(node);
  client.add("db");
  node.add();
  client.stay(15s);
  CHECK(client.add("db")["errorCode"] == 400);
  client.remove("db");
  node.add("clusterName=None");
  CHECK(node.write("POST", "").status == 400);
  const Json renewed = Json::parse(node.write("PUT", R"(beat={"ip":"10.0.0.5","port":80})", "/instance/beat").body);
  CHECK(Json{renewed["code"], renewed["clientBeatInterval"]} == Json{10'200, 5'000});
  const Json hosts = node.hosts("db");
  REQUIRE(hosts.size() == 1);
  CHECK(hosts[0]["ephemeral"] == false);
  CHECK(hosts[0]["clusterName"] == "None");
}

TEST_CASE("a persistent instance is refused if the nodes could not check it") {
  Checking node;
  for (const std::string address : {"ip=10.0.1.5", "ip=127.0.0.1"}) {
    const Answer answer = node.write("POST", address + "&ephemeral=false");
    CHECK(answer.status == 400);
    CHECK_THAT(answer.body, Catch::Contains("checks.allow"));
  }
  CHECK(node.write("POST", "port=0&ephemeral=false").status == 400);
  CHECK(node.registry.node().gauges().instances == 0);
  node.add("ip=[fd00::5]");
  CHECK(node.target("[fd00::5]:80").address == "fd00::5");
  CHECK(ips(node.hosts("db")) == Texts{"[fd00::5]"});
}

TEST_CASE("a persistent instance that has not passed is listed only if no other is") {
  Checking node;
  node.add("healthy=false");
  CHECK(node.entry("db")->record.registration->reported == core::Status::up);
  CHECK(node.hosts("db").at(0)["healthy"] == false);
  CHECK(node.hosts("db&healthyOnly=true").empty());
  node.add("ip=10.0.0.6");
  CHECK(ips(node.hosts("db")) == Texts{"10.0.0.6"});
  CHECK(node.state() == Json{true, false});
}

TEST_CASE("a checked instance of another API is left out while it fails") {
  Checking node;
  model::Instance instance;
  instance.address = "10.0.0.5";
  instance.checks = {{.kind = model::CheckKind::ttl, .id = "a"}};
  node.registry.run(core::Register{{"db", "a"}, model::pack(instance)});
  CHECK(node.hosts("db").size() == 1);
  const core::CheckReport report{"a", model::CheckState::failing};
  node.registry.run(core::Renew{.key = {"db", "a"}, .report = std::make_shared<const core::CheckReport>(report)});
  CHECK(node.hosts("db").empty());
}

TEST_CASE("the health checker of a cluster applies to its present and later persistent instances") {
  Checking node;
  const std::string checker = R"({"type":"HTTP","path":"/up","headers":"a:1|b:2","expectedResponseCode":200})";
  CHECK(node.set_checker(checker).status == 501);
  node.add();
  node.add("ip=10.0.0.7&clusterName=east");
  CHECK(node.set_checker(checker, "useInstancePort4Check=false").body == "ok");
  node.add("ip=10.0.0.6");
  for (const std::string id : {"10.0.0.5:80", "10.0.0.6:80"}) {
    const core::CheckTarget target = node.target(id);
    CHECK(Json{target.check.path, target.port, target.check.headers}.dump() == R"(["/up",81,["a:1","b:2"]])");
  }
  CHECK(node.target("10.0.0.7:80:east").check.kind == model::CheckKind::tcp);
  const Json service = Json::parse(node.http("GET", "/v3/admin/ns/service?serviceName=db").body)["data"];
  CHECK(service["ephemeral"] == false);
  CHECK(service["clusterMap"]["DEFAULT"]["healthChecker"] == Json::parse(checker));
  CHECK(service["clusterMap"]["DEFAULT"]["healthyCheckPort"] == 81);
  for (const std::string wrong : {"TCP", R"({"type":"MYSQL"})", R"({"type":"HTTP","path":"http://10.0.0.9/"})",
                                  R"({"type":"HTTP","path":"/a b"})", R"({"type":"HTTP","headers":"a:1\r\nb:2"})"})
    CHECK(node.set_checker(wrong).status == 400);
  CHECK(node.set_checker(checker, "metadata=a=1").status == 501);
}

TEST_CASE("with the checker NONE, a script sets the health, and marks leave it as it is") {
  Checking node;
  node.add();
  const auto set_health = [&](const std::string& value) {
    return node.write("PUT", "healthy=" + value, "/health/instance").status;
  };
  CHECK(set_health("false") == 400);
  node.set_checker(R"({"type":"NONE"})");
  CHECK(set_health("false") == 200);
  CHECK(node.hosts("db").at(0)["healthy"] == false);
  node.write("PUT", "enabled=false");
  CHECK(node.state() == Json{false, false});
  node.write("PUT", "enabled=true");
  CHECK(node.state() == Json{true, false});
  node.write("PUT", "enabled=false");
  set_health("true");
  CHECK(node.state() == Json{false, true});
  node.write("PUT", "enabled=true");
  CHECK(node.state() == Json{true, true});
  node.add("ip=10.0.1.5&enabled=false");  // nothing connects to it, so any address will do
  node.write("PUT", "ip=10.0.1.5&healthy=false", "/health/instance");
  CHECK(ips(node.hosts("db")) == Texts{"10.0.0.5"});
}

TEST_CASE("the mark of a persistent instance hides no failure of its check, and outlasts it") {
  Checking node;
  node.add("enabled=false");
  node.write("PUT", "enabled=true&weight=3");
  for (const std::string before : {"POST", "DELETE"}) {
    CHECK_FALSE(core::override_value(node.entry("db")->record));
    CHECK(node.hosts("db").at(0)["weight"] == 3);
    node.write(before, "ephemeral=false&enabled=false");
    node.add("enabled=false");
  }
  CHECK(node.hosts("db").at(0)["weight"] == 3);
  CHECK(Json::parse(node.write("PUT", "metadata=a=1", "/instance/metadata/batch").body)["updated"][0] ==
        "10.0.0.5:80:unknown:DEFAULT:persist");
}

}  // namespace muster::test::nacos
