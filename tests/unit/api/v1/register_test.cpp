#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include "server/api/access/request_filter.hpp"
#include "tests/unit/api/v1/fixture.hpp"

// Goal: the native API records a registration correctly, whether it has all fields or none, and the response shows what
// was recorded. Method: the test sends requests to the API over a real node, and parses the JSON of the responses.
using namespace muster;
using namespace muster::test;

TEST_CASE("an empty registration records the caller's address and reports it") {
  Fixture fixture;
  const std::string body = GENERATE("", "{}", " \n", "\xEF\xBB\xBF{}", "[]");
  const Answer answer = fixture.put(instance_path, body);
  CHECK(answer.status == 201);
  CHECK(answer.content_type == "application/json");
  CHECK(answer.header("Location") == "/v1/services/orders/instances/a");
  CHECK(answer.header("Muster-Acknowledged") == "w=1");
  const Json document = json_of(answer);
  CHECK(document["service"] == "orders");
  CHECK(document["id"] == "a");
  CHECK(document["status"] == "UP");
  CHECK(document["address"] == "192.0.2.10");
  CHECK(document["host_name"] == "192.0.2.10");
  CHECK(document["port"].is_null());
  CHECK(document["secure_port"].is_null());
  CHECK(document["zone"].is_null());
  CHECK(document["override"].is_null());
  CHECK(document["vip_address"] == "orders");
  CHECK(document["secure_vip_address"] == "orders");
  CHECK(document["metadata"] == Json::object());
  CHECK(document["data_center"] == Json{{"name", "MyOwn"}});
  CHECK(document["lease"]["interval_s"] == 30);
  CHECK(document["lease"]["duration_s"] == 90);
  CHECK(document["lease"]["state"] == "ok");
  CHECK(document["lease"]["expires_in_ms"] == 90'000);
  CHECK(document["registered_at"] == "2025-10-09T08:53:20.000Z");
  CHECK(document["incarnation"].is_number_unsigned());
  CHECK_FALSE(document.contains("warnings"));
}

TEST_CASE("numbers may be in quotes, and keywords in any case and between blanks, but names and metadata stay") {
  Fixture fixture;
  const Json document = json_of(fixture.put(instance_path, R"({
      "port": " 8080\n", "secure_port": {"number": "8443", "enabled": "False"}, "status": " Starting ",
      "lease": {"interval_s": "10", "duration_s": "040"}, "incarnation": "9007199254740992", "country_id": "0",
      "data_center": {"name": "amazon ", "metadata": {"k": "v"}}, "zone": " East ", "metadata": {" K": " 01 "}})"));
  const Json expected = Json::parse(R"({
      "port": 8080, "disabled_secure_port": 8443, "status": "STARTING", "incarnation": 9007199254740992, "country_id": 0,
      "data_center": {"name": "Amazon", "metadata": {"k": "v"}}, "zone": " East ", "metadata": {" K": " 01 "}})");
  for (const auto& field : expected.items()) CHECK(document[field.key()] == field.value());
  CHECK(document["lease"]["duration_s"] == 40);
  const std::string path = instance_path;
  CHECK(json_of(fixture.put(path + "/status", "\xEF\xBB\xBF{\"status\": \"up\"}"))["status"] == "UP");
  CHECK(json_of(fixture.put(path + "/drain", R"({"ttl_s": "60"})"))["override"]["until"] == "2025-10-09T08:54:20.000Z");
  CHECK_THAT(fixture.put(path, std::string("\xFF\xFE{\0}\0", 6)).body, Catch::Contains("UTF-16"));
}

TEST_CASE("an instance without a port says that it cannot be probed, and the document can be sent back") {
  Fixture fixture;
  fixture.put(instance_path);
  const Answer read = fixture.get(instance_path);
  CHECK(json_of(read)["not_probed"] ==
        Json{{"since", "2025-10-09T08:53:20.000Z"}, {"reason", "it has registered no port"}});
  CHECK(fixture.put(instance_path, read.body).status == 200);
}

TEST_CASE("a metadata override of zone changes the field and the filter, wherever the zone came from") {
  Fixture fixture;
  const auto [body, after_removal] = GENERATE(table<std::string, std::string>({
      {R"({"zone": "old"})", "old"},
      {R"({"metadata": {"zone": "old"}})", ""},
      {R"({"metadata": {"zone": "old"}, "data_center": {"name": "Amazon", "metadata": {"availability-zone": "az"}}})",
       "az"},
  }));
  const auto patch = [&](const char* changes) {
    return json_of(fixture.call("PATCH", std::string(instance_path) + "/metadata", changes))["zone"];
  };
  fixture.put(instance_path, body);
  CHECK(patch(R"({"zone": "new"})") == "new");
  CHECK(json_of(fixture.get("/v1/services/orders?zone=new"))["instances"].size() == 1);
  CHECK(json_of(fixture.get("/v1/services/orders?zone=old"))["instances"].empty());
  CHECK(patch(R"({"zone": null})") == (after_removal.empty() ? Json() : Json(after_removal)));
}

TEST_CASE("an IPv4 address in an IPv6 spelling is recorded as IPv4") {
  Fixture fixture;
  CHECK(json_of(fixture.put(instance_path, R"({"address": "::ffff:198.51.100.7"})"))["address"] == "198.51.100.7");
  CHECK(json_of(fixture.put(instance_path, R"({"address": "2001:DB8:0::7"})"))["address"] == "2001:db8::7");
}

TEST_CASE("an address at which no client could call the instance must be given explicitly") {
  Fixture fixture;
  api::FilterSettings trust_no_proxy;
  api::RequestFilter filter(fixture.api, fixture.access, trust_no_proxy);
  Call call;
  call.method = "PUT";
  call.target = instance_path;
  SECTION("the address of a proxy") {
    call.headers = {{"X-Forwarded-For", "198.51.100.7"}};
  }
  SECTION("a link-local address") {
    call.caller_address = "fe80::7";
  }
  const Answer refused = send(filter, call);
  CHECK(refused.status == 400);
  CHECK(json_of(refused)["field"] == "address");
  CHECK(fixture.get(instance_path).status == 404);
  call.body = R"({"address": "198.51.100.7"})";
  CHECK(json_of(send(filter, call))["address"] == "198.51.100.7");
  call.target += "/renew";
  call.body = {};
  CHECK(send(filter, call).status == 204);
}

TEST_CASE("a registration with every field is shown as it was sent") {
  Fixture fixture;
  const Json sent = Json::parse(R"({
    "address": "10.0.0.7", "host_name": "orders-7.example", "port": 8080, "disabled_secure_port": 8443, "zone": "a",
    "status": "STARTING", "metadata": {"version": "2", "owner": "checkout"}, "lease": {"interval_s": 10, "duration_s": 40},
    "vip_address": "orders,orders-eu", "secure_vip_address": "orders-secure", "home_page_url": "http://orders-7/",
    "status_page_url": "http://orders-7/info", "health_check_url": "http://orders-7/health",
    "secure_health_check_url": "https://orders-7/health", "app_group": "SHOP", "asg_name": "orders-asg", "sid": "s1",
    "country_id": 49, "data_center": {"name": "Amazon", "metadata": {"instance-id": "i-1", "availability-zone": "eu-1a"}},
    "incarnation": 1700000000000})");
  const Answer answer = fixture.put(instance_path, sent.dump());
  REQUIRE(answer.status == 201);
  const Json shown = json_of(answer);
  for (const auto& [name, value] : sent.items()) {
    INFO(name);
    if (name == "lease") {
      CHECK(shown["lease"]["interval_s"] == 10);
      CHECK(shown["lease"]["duration_s"] == 40);
    } else {
      CHECK(shown[name] == value);
    }
  }
  CHECK(shown["secure_port"].is_null());
  CHECK(shown["reported_status"] == "STARTING");

  SECTION("and the document that was read can be registered again unchanged") {
    const auto revision = fixture.registry.node().service("orders")->revision;
    const Json read = json_of(fixture.get(instance_path));
    const Answer again = fixture.put(instance_path, read.dump());
    CHECK(again.status == 200);
    CHECK(json_of(again)["metadata"] == sent["metadata"]);
    CHECK(fixture.registry.node().service("orders")->revision == revision);
  }
  SECTION("and the list shows the same, without what every renewal changes") {
    const Json listed = json_of(fixture.get("/v1/services/orders"))["instances"][0];
    for (const auto& [name, value] : sent.items())
      if (name != "lease") CHECK(listed[name] == value);
    CHECK(listed["lease"] == Json{{"interval_s", 10}, {"duration_s", 40}, {"state", "ok"}});
  }
}

TEST_CASE("ports are numbers, objects or nothing") {
  Fixture fixture;
  const auto ports = [&](const std::string& body) {
    const Answer answer = fixture.put(instance_path, body);
    INFO(answer.body);
    REQUIRE(answer.status < 300);
    const Json document = json_of(answer);
    return Json{document["port"], document.value("disabled_port", Json()), document["secure_port"],
                document.value("disabled_secure_port", Json())};
  };
  CHECK(ports(R"({"port": 8080})") == Json::parse("[8080, null, null, null]"));
  CHECK(ports(R"({"port": 8080.0})") == Json::parse("[8080, null, null, null]"));
  CHECK(ports(R"({"port": {"number": 8080}, "secure_port": 443})") == Json::parse("[8080, null, 443, null]"));
  CHECK(ports(R"({"port": {"number": 8080, "enabled": false}})") == Json::parse("[null, 8080, null, null]"));
  CHECK(ports(R"({"secure_port": {"enabled": false, "number": 8443}})") == Json::parse("[null, null, null, 8443]"));
  CHECK(ports(R"({"port": null, "disabled_port": 8080})") == Json::parse("[null, 8080, null, null]"));
  CHECK(ports(R"({"port": {}})") == Json::parse("[null, null, null, null]"));
}

TEST_CASE("a port is recognised at the end of an id") {
  Fixture fixture;
  const auto port = [&](const std::string& id, const std::string& body) {
    return json_of(fixture.put("/v1/services/orders/instances/" + id, body))["port"];
  };
  CHECK(port("10.0.0.7:8080", "{}") == 8080);
  CHECK(port("host:orders:9000", "{}") == 9000);
  CHECK(port("%5B2001:db8::7%5D:8080", "{}") == 8080);
  CHECK(port("10.0.0.7:8080", R"({"port": 1234})") == 1234);
  CHECK(port("10.0.0.7:8080", R"({"port": null})").is_null());
  CHECK(port("2001:db8::7", "{}").is_null());
  CHECK(port("a:", "{}").is_null());
  CHECK(port("a:0", "{}").is_null());
  CHECK(port("a:70000", "{}").is_null());
  CHECK(port("a:80x", "{}").is_null());
}

TEST_CASE("an id that looks like an address other than the recorded one gives a warning") {
  Fixture fixture;
  const auto target = "/v1/services/orders/instances/10.0.0.7:8080";
  const Json document = json_of(fixture.put(target, "{}"));
  CHECK(document["address"] == "192.0.2.10");
  REQUIRE(document.contains("warnings"));
  CHECK(document["warnings"][0].get<std::string>().find("10.0.0.7") != std::string::npos);
  CHECK_FALSE(json_of(fixture.put(target, R"({"address": "10.0.0.7"})")).contains("warnings"));
}

TEST_CASE("a lease shorter than two intervals is raised, and shown") {
  Fixture fixture;
  const Json document = json_of(fixture.put(instance_path, R"({"lease": {"interval_s": 30, "duration_s": 40}})"));
  CHECK(document["lease"]["duration_s"] == 60);
  REQUIRE(document.contains("warnings"));
  CHECK(document["warnings"][0].get<std::string>().starts_with("lease.duration_s was raised to 60"));
}

TEST_CASE("a lease longer than the maximum is cut, and shown") {
  Fixture fixture;
  const std::string lease = GENERATE(R"({"duration_s": 1000000})", R"({"interval_s": 900000, "duration_s": 1000000})");
  const Json document = json_of(fixture.put(instance_path, R"({"lease": )" + lease + "}"));
  CHECK(document["lease"]["duration_s"] == 86'400);
  REQUIRE(document.contains("warnings"));
  CHECK(document["warnings"][0].get<std::string>().starts_with("lease.duration_s was shortened to 86400"));
}

TEST_CASE("metadata keeps text as it is, and numbers and booleans as text") {
  Fixture fixture;
  const Json document = json_of(fixture.put(
      instance_path,
      R"({"metadata": {"text": "a\u0001\"\\\u00e9", "whole": 12, "part": 1.5, "yes": true, "": "empty"}})"));
  CHECK(document["metadata"] ==
        Json::parse(R"({"text": "a\u0001\"\\\u00e9", "whole": "12", "part": "1.5", "yes": "true", "": "empty"})"));
}

TEST_CASE("a service name ignores case") {
  Fixture fixture;
  CHECK(fixture.put("/v1/services/Orders/instances/a").status == 201);
  CHECK(fixture.put("/v1/services/ORDERS/instances/a").status == 200);
  CHECK(json_of(fixture.get("/v1/services/orders"))["service"] == "orders");
}

TEST_CASE("the server picks an id for a POST") {
  Fixture fixture;
  const std::string target = "/v1/services/orders/instances";

  SECTION("from address and port, so that a request sent twice is one instance") {
    const Answer first = fixture.call("POST", target, R"({"port": 8080})");
    CHECK(first.status == 201);
    CHECK(json_of(first)["id"] == "192.0.2.10:8080");
    CHECK(first.header("Location") == "/v1/services/orders/instances/192.0.2.10%3A8080");
    CHECK(fixture.call("POST", target, R"({"port": 8080})").status == 200);
  }
  SECTION("with an IPv6 address in brackets") {
    const Answer answer = fixture.call("POST", target, R"({"address": "2001:db8::7", "port": 8080})");
    CHECK(json_of(answer)["id"] == "[2001:db8::7]:8080");
  }
  SECTION("at random where there is no port") {
    const std::string first = json_of(fixture.call("POST", target))["id"];
    const std::string second = json_of(fixture.call("POST", target))["id"];
    CHECK(first.size() == 32);
    CHECK(first != second);
  }
  SECTION("and accepts none from the body") {
    const Answer answer = fixture.call("POST", target, R"({"id": "mine"})");
    CHECK(answer.status == 400);
    CHECK(json_of(answer)["field"] == "id");
  }
}

TEST_CASE("a registration above a limit of the node gets a 507 that names the setting") {
  core::Settings settings = NodeRegistry::default_settings();
  settings.limits.instances = 1;
  Fixture fixture(settings);
  CHECK(fixture.put(instance_path).status == 201);
  const Answer answer = fixture.put("/v1/services/orders/instances/b");
  CHECK(answer.status == 507);
  CHECK(json_of(answer)["limit"] == "limits.instances");
}

TEST_CASE("an empty list is accepted for an empty object, and the other way round") {
  Fixture fixture;
  const Json plain = json_of(fixture.put(instance_path, "{}"));
  for (const char* field : {"metadata", "lease", "data_center"}) {
    for (const char* nothing : {"null", "[]", "{}"}) {
      INFO(field << " " << nothing);
      const Answer answer = fixture.put(instance_path, "{\"" + std::string(field) + "\": " + nothing + "}");
      CHECK(answer.status == 200);
      CHECK(json_of(answer)["version"] == plain["version"]);  // the registration is the same, so nothing has changed
    }
  }
  CHECK(json_of(fixture.call("POST", "/v1/renew", R"({"instances": {}})"))["results"].empty());
  CHECK(fixture.call("PATCH", std::string(instance_path) + "/metadata", "[]").status == 200);
}

TEST_CASE("a service in any script has one name on both APIs") {
  Fixture fixture;
  const Json document = json_of(fixture.put("/v1/services/%C3%9CBUNG-%E7%94%A8/instances/a%2Fb", "{}"));
  CHECK(document["service"] == "\u00fcbung-\u7528");
  CHECK(document["id"] == "a/b");
  CHECK(fixture.call("PUT", "/v1/services/%C3%BCbung-%E7%94%A8/instances/a%2Fb/renew", "").status == 204);
}
