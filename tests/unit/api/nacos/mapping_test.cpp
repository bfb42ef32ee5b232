// Goal: Nacos and the other APIs share one registry. Method: writes on one side, and reads on the other.
#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include "server/api/common/slots.hpp"
#include "tests/unit/api/nacos/fixture.hpp"

namespace muster::test::nacos {

using namespace std::chrono_literals;

namespace {

model::PayloadView payload_of(const core::EntryPtr& entry) {
  model::PayloadView view;
  REQUIRE(entry);
  REQUIRE(model::unpack(*entry->record.registration->payload, view));
  return view;
}

Json metadata_of(const core::EntryPtr& entry) {
  Json out = Json::object();
  for (const auto& [key, value] : payload_of(entry).metadata) out[std::string(key)] = std::string(value);
  return out;
}

void register_natively(Node& node, core::Key key, const model::Instance& instance,
                       core::Status status = core::Status::up) {
  node.registry.run(core::Register{std::move(key), model::pack(instance), status});
}

}  // namespace

TEST_CASE("Go's empty names and null metadata get the defaults") {
  Node node;
  Client client(node);
  client.call("InstanceRequest", Json::parse(R"({"namespace":"","groupName":"","serviceName":"Orders","new":[1],
    "type":"registerInstance","instance":{"instanceId":"","ip":"10.0.0.5","port":80,"weight":1,"clusterName":"",
    "serviceName":"","metadata":null}})"));
  const Json response = client.call("ServiceQueryRequest", {{"namespace", "public"}, {"serviceName", "Orders"}});
  CHECK(response["@"] == "QueryServiceResponse");
  CHECK(response["serviceInfo"]["hosts"] == Json::parse(R"([{"instanceId":"10.0.0.5:80","ip":"10.0.0.5","port":80,
    "instanceHeartBeatInterval":5000,"instanceHeartBeatTimeOut":15000,"ipDeleteTimeout":30000,
    "instanceIdGenerator":"simple",
    "weight":1.0,"healthy":true,"enabled":true,"ephemeral":true,"clusterName":"DEFAULT",
    "serviceName":"DEFAULT_GROUP@@Orders","metadata":{}}])"));
  CHECK(payload_of(node.entry("orders")).vip_address == "Orders");
  CHECK(metadata_of(node.entry("orders")) == Json{{"nacos-name", "Orders"}});
}

TEST_CASE("namespaces, groups and spellings are separate") {
  Node node;
  const std::vector<std::pair<std::string, std::string>> keys_by_names{
      {"Orders", "orders"},
      {"ORDERS", "orders"},
      {"G@@Orders", "public@@g@@orders"},
      {"g@@Orders", "public@@g@@orders"},
      {"Orders&namespaceId=dev", "dev@@default_group@@orders"},
      {"a/b%5C%25", "a%2fb%5c%25"},
      {"x&namespaceId=a@&groupName=b", "a%40@@b@@x"},
      {"x&namespaceId=a&groupName=@b", "a@@%40b@@x"},
      {"订单", "订单"}};
  int port = 0;
  for (const auto& [names, key] : keys_by_names) {
    node.http("POST", "/v1/ns/instance", "ip=10.0.0.5&port=" + std::to_string(++port) + "&serviceName=" + names);
    CHECK(node.entry(key, "10.0.0.5:" + std::to_string(port)));
  }
  for (const auto& [names, key] : keys_by_names) CHECK(node.hosts(names).size() == 1);
  CHECK(node.hosts("orders").empty());
  const auto listed = [&](const std::string& query) {
    return Json::parse(node.http("GET", "/v1/ns/service/list?" + query).body)["doms"].get<Texts>();
  };
  CHECK(listed("") == Texts{"ORDERS", "Orders", "a/b\\%", "订单"});
  CHECK(listed("groupName=G") == Texts{"Orders"});
  CHECK(listed("namespaceId=Dev").empty());
}

TEST_CASE("another namespace and group can have the bare names") {
  Node node;
  api::nacos::Settings settings;
  settings.shared = {"prod", "shop"};
  node.api.reconfigure(settings);
  node.http("POST", "/v1/ns/instance", "ip=10.0.0.5&port=80&serviceName=shop@@orders&namespaceId=prod");
  Client(node).add("orders");
  CHECK(node.entry("orders"));
  CHECK(node.entry("public@@default_group@@orders"));
}

TEST_CASE("page 0 of the services is the first") {
  Node node;
  Client client(node);
  for (const char* name : {"c", "a", "b"}) client.add(name);
  const auto page = [&](std::int64_t number, std::int64_t size) {
    const Json response = client.call("ServiceListRequest", {{"pageNo", number}, {"pageSize", size}});
    CHECK(response["count"] == 3);
    return response["serviceNames"].get<Texts>();
  };
  CHECK(page(0, 2'147'483'647) == Texts{"a", "b", "c"});
  CHECK(page(1, 2) == Texts{"a", "b"});
  CHECK(page(2, 2) == Texts{"c"});
  CHECK(page(2'147'483'647, 2'147'483'647).empty());
  client.remove("a");
  client.add("d");
  CHECK(page(1, 1) == Texts{"b"});
}

TEST_CASE("weights are scaled for muster's clients, and come back exactly") {
  Node node;
  Client client(node);
  client.add("orders", {{"weight", 0.125}, {"metadata", {{"version", 2}, {"nacos-name", "forged"}}}});
  CHECK(metadata_of(node.entry("orders")) ==
        Json{{"version", "2"}, {"nacos-name", "orders"}, {"nacos-weight", "0.125"}, {"weight", "13"}});
  CHECK(node.hosts("orders")[0]["weight"] == 0.125);
  CHECK(node.hosts("orders")[0]["metadata"] == Json{{"version", "2"}});
  node.registry.run(core::PatchMetadata{{"orders", "10.0.0.5:80"}, {{"weight", "200"}, {"version", "3"}}});
  CHECK(node.hosts("orders")[0]["weight"] == 2);
  CHECK(node.hosts("orders")[0]["metadata"] == Json{{"version", "3"}});
  client.add("dubbo", {{"weight", 2}, {"metadata", {{"weight", "7"}}}});
  CHECK(metadata_of(node.entry("dubbo"))["weight"] == "7");
  CHECK(node.hosts("dubbo")[0]["weight"] == 2);
  CHECK(node.hosts("dubbo")[0]["metadata"] == Json{{"weight", "7"}});
}

TEST_CASE("lists have unhealthy instances, but no disabled or drained ones") {
  Node node;
  Client client(node);
  client.add("orders", {{"healthy", false}});
  CHECK(node.entry("orders")->visible == core::Status::down);
  CHECK(node.hosts("orders")[0]["healthy"] == false);
  CHECK(node.hosts("orders&healthyOnly=true").empty());
  client.add("orders", {{"enabled", false}});
  CHECK(node.entry("orders")->visible == core::Status::out_of_service);
  CHECK(node.hosts("orders").empty());
  client.add("orders");
  node.registry.run(core::SetOverride{{"orders", "10.0.0.5:80"}});
  Client(node).add("orders");
  CHECK(node.hosts("orders").empty());
}

TEST_CASE("a cluster is a zone, and secure=true a secure port") {
  Node node;
  Client client(node);
  client.add("orders", {{"ip", "fd00::5"}, {"clusterName", "east"}, {"metadata", {{"secure", "true"}}}});
  const model::PayloadView payload = payload_of(node.entry("orders", "[fd00::5]:80:east"));
  CHECK(payload.zone == "east");
  CHECK(payload.secure_port == model::Port{80, true});
  CHECK_FALSE(payload.port.enabled);
  CHECK(node.hosts("orders&clusters=west,+east")[0]["port"] == 80);
  CHECK(node.hosts("orders&clusters=eas").empty());
  client.add("orders", {{"metadata", {{"zone", "east"}}}});
  CHECK(node.hosts("orders")[0]["clusterName"] == "DEFAULT");
}

TEST_CASE("instances of other APIs are found in any spelling") {
  Node node;
  model::Instance instance;
  instance.address = "10.0.0.8";
  instance.port.enabled = false;
  instance.secure_port = {8443, true};
  instance.metadata = {{"zone", "east"}, {"weight", "50"}};
  register_natively(node, {"orders", "a"}, instance);
  register_natively(node, {"orders", "b"}, instance, core::Status::starting);
  CHECK(node.hosts("Orders") == Json::parse(R"([{"instanceId":"a","ip":"10.0.0.8","port":8443,"weight":1.0,
    "instanceHeartBeatInterval":5000,"instanceHeartBeatTimeOut":15000,"ipDeleteTimeout":30000,
    "healthy":true,"enabled":true,"ephemeral":true,"clusterName":"east","serviceName":"DEFAULT_GROUP@@Orders",
    "metadata":{"zone":"east","weight":"50","secure":"true"}}])"));
  CHECK(node.http("GET", "/v1/ns/service/list").body == R"({"count":1,"doms":["orders"]})");
  Client(node).add("Orders");
  CHECK(node.hosts("Orders").size() == 2);
  CHECK(node.http("GET", "/v1/ns/service/list").body == R"({"count":1,"doms":["Orders"]})");
}

TEST_CASE("an instance of another API is also in the default cluster") {
  Node node;
  model::Instance instance;
  instance.address = "10.0.0.8";
  instance.zone = "east";
  register_natively(node, {"orders", "a"}, instance);
  Client(node).add("orders", {{"clusterName", "east"}});
  const auto clusters = [&](const std::string& asked) {
    Texts out;
    for (const Json& host : node.hosts("orders&clusters=" + asked)) out.push_back(host["clusterName"]);
    return out;
  };
  CHECK(clusters("DEFAULT") == Texts{"DEFAULT"});
  for (const char* asked : {"", "east", "DEFAULT,east,east"}) CHECK(clusters(asked) == Texts{"east", "east"});
  CHECK(clusters("west").empty());
}

TEST_CASE("callers get whole weights in the same ratio, unless somebody gave a fraction") {
  Node node;
  const auto write = [&](const char* method, const std::string& form) {
    REQUIRE(node.http(method, "/v1/ns/instance", "serviceName=orders&ip=10.0.0.5&" + form).body == "ok");
  };
  const auto weights = [&] {
    std::vector<double> out;
    for (const Json& host : node.hosts("orders")) out.push_back(host["weight"]);
    return out;
  };
  for (const char* form : {"port=1", "port=2&weight=3", "port=3&weight=0"}) write("POST", form);
  node.registry.run(core::PatchMetadata{{"orders", "10.0.0.5:1"}, {{"weight", "15"}}});
  CHECK(weights() == std::vector<double>{3, 60, 0});
  CHECK(Json::parse(node.http("GET", "/v1/ns/instance?serviceName=orders&ip=10.0.0.5&port=2").body)["weight"] == 3);
  SECTION("a given fraction") {
    write("PUT", "port=3&weight=0.5");
    CHECK(weights() == std::vector<double>{0.15, 3, 0.5});
  }
  SECTION("no fraction is left in the list") {
    write("PATCH", "port=1&enabled=false");
    CHECK(weights() == std::vector<double>{3, 0});
  }
}

TEST_CASE("the lists of any number of clusters are encoded once") {
  Node node;
  api::nacos::Lists lists(node.registry, node.background, api::first_free_slot);
  constexpr int clusters = 100;
  for (int at = 0; at < clusters; ++at) Client(node).add("orders", {{"port", at}, {"clusterName", std::to_string(at)}});
  const auto list = [&](int at) {
    api::nacos::HostListPtr out;
    lists.read_hosts({{}, {"orders", "orders"}, std::to_string(at)},
                     [&](const api::ListResult& result) { out = result.as<api::nacos::HostList>(); });
    return out;
  };
  std::vector<std::shared_ptr<const api::nacos::HostList>> first;
  first.reserve(clusters);
  for (int at = 0; at < clusters; ++at) first.push_back(list(at));
  for (int at = 0; at < clusters; ++at) CHECK(list(at) == first[static_cast<std::size_t>(at)]);
  for (int unknown = 0; unknown < 600 * clusters; ++unknown) list(clusters + unknown);
  CHECK(first[0].use_count() == 1);  // the cache has a limit
}

TEST_CASE("an operator's weight replaces any registered one, and stays out of the metadata") {
  Node node;
  const double registered = GENERATE(0.0, 1.0);
  Client(node).add("orders", {{"weight", registered}});
  CHECK(node.entry("orders")->visible == core::Status::up);
  CHECK(metadata_of(node.entry("orders")).value("weight", "100") == (registered == 0 ? "0" : "100"));
  CHECK(node.hosts("orders").at(0)["weight"] == registered);
  node.registry.run(core::PatchMetadata{{"orders", "10.0.0.5:80"}, {{"weight", "300"}}});
  CHECK(node.hosts("orders").at(0)["weight"] == 3);
  CHECK(node.hosts("orders").at(0)["metadata"].empty());
}

TEST_CASE("a name in another case cannot replace, renew or remove an instance") {
  Node node;
  Client(node).add("Pay");
  const core::EntryPtr kept = node.entry("pay");
  Client other(node);
  const Json response = other.add("pay");
  CHECK(response["errorCode"] == 400);
  CHECK_THAT(response["message"].get<std::string>(), Catch::Contains("service Pay") && Catch::Contains("so pay"));
  CHECK(other.remove("pay")["success"] == true);
  const std::string form = "serviceName=pay&ip=10.0.0.5&port=80";
  CHECK(node.http("POST", "/v1/ns/instance", form).status == 400);
  CHECK(node.http("PUT", "/v1/ns/instance", form + "&enabled=false").status == 400);
  CHECK(node.http("DELETE", "/v1/ns/instance", form).body == "ok");
  CHECK(Json::parse(node.http("PUT", "/v1/ns/instance/beat", form).body)["code"] == 20'404);
  CHECK(node.entry("pay") == kept);
}

}  // namespace muster::test::nacos
