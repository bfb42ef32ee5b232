#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include "server/api/http/content.hpp"
#include "server/api/v1/target.hpp"
#include "tests/unit/api/v1/fixture.hpp"

// Goal: the native API uses HTTP correctly: paths, methods, content types, encodings, origins and the parameter `w`.
// Method: the test sends requests to the API over a real node.
using namespace muster;
using namespace muster::test;

namespace {

Answer put_with(Fixture& fixture, const std::string& body, std::vector<std::pair<std::string, std::string>> headers) {
  Call call{.method = "PUT", .target = instance_path, .body = body, .headers = std::move(headers)};
  return send(fixture.api, call);
}

}  // namespace

TEST_CASE("an unknown path is a problem") {
  Fixture fixture;
  const std::string target =
      GENERATE("/v1", "/v1/", "/v1/service", "/v1/services/a/b", "/v1/services/a/instances/b/c",
               "/v1/services/a/instances/b/renew/d", "/v1/renew/a", "/v1/node/a", "/v1/events/a");
  INFO(target);
  const Answer answer = fixture.get(target);
  CHECK(answer.status == 404);
  CHECK(answer.content_type == "application/problem+json");
  CHECK(json_of(answer)["type"] == "urn:muster:problem:no-such-path");
}

TEST_CASE("a request with a wrong method gets a 405 and the allowed methods") {
  Fixture fixture;
  const auto [method, target, allowed] = GENERATE(table<std::string, std::string, std::string>({
      {"POST", "/v1/services", "GET, HEAD, OPTIONS"},
      {"DELETE", "/v1/services/orders", "GET, HEAD, OPTIONS"},
      {"GET", "/v1/services/orders/instances", "POST, OPTIONS"},
      {"PATCH", "/v1/services/orders/instances/a", "GET, HEAD, PUT, DELETE, OPTIONS"},
      {"GET", "/v1/services/orders/instances/a/renew", "PUT, OPTIONS"},
      {"POST", "/v1/services/orders/instances/a/status", "PUT, OPTIONS"},
      {"GET", "/v1/services/orders/instances/a/drain", "PUT, DELETE, OPTIONS"},
      {"PUT", "/v1/services/orders/instances/a/metadata", "DELETE, PATCH, OPTIONS"},
      {"GET", "/v1/renew", "POST, OPTIONS"},
      {"PUT", "/v1/node", "GET, HEAD, OPTIONS"},
      {"DELETE", "/v1/events", "GET, HEAD, OPTIONS"},
      {"GET", "/v1/self-preservation/all", "DELETE, OPTIONS"},
      {"TRACE", "/v1/services", "GET, HEAD, OPTIONS"},
      {"UT", "/v1/services/orders/instances/a", "GET, HEAD, PUT, DELETE, OPTIONS"},
  }));
  INFO(method << " " << target);
  const Answer answer = fixture.call(method, target);
  CHECK(answer.status == 405);
  CHECK(answer.header("Allow") == allowed);
  CHECK(answer.content_type == "application/problem+json");
  const Answer options = fixture.call("OPTIONS", target);
  CHECK(options.status == 204);
  CHECK(options.header("Allow") == allowed);
}

TEST_CASE("a client that looks for the list of instances at a wrong path learns the right one") {
  Fixture fixture;
  const std::string detail = json_of(fixture.get("/v1/services/orders/instances"))["detail"];
  CHECK_THAT(detail, Catch::EndsWith("GET /v1/services/{service} lists the instances."));
}

TEST_CASE("an instance can be reached whatever its id is") {
  Fixture fixture;
  const auto [encoded, id] = GENERATE(table<std::string, std::string>({
      {"http%3A%2F%2Fhost%2Fa", "http://host/a"},
      {"a;b=c", "a;b=c"},
      {"a+b", "a+b"},
      {"a%20b", "a b"},
      {"%c3%A9", "\xC3\xA9"},
      {"%3C%26%3E%22", "<&>\""},
      {"a%25b%3F%23", "a%b?#"},
      {"C%3A%5Ca", "C:\\a"},
      {"renew", "renew"},
  }));
  const std::string target = "/v1/services/orders/instances/" + encoded;
  INFO(target);
  CHECK(json_of(fixture.put(target))["id"] == id);
  CHECK(json_of(fixture.get(target))["id"] == id);
  CHECK(fixture.put(target + "/renew").status == 204);
  CHECK(fixture.put(target + "/drain/").status == 200);
  const auto location = fixture.put(target, "{}").header("Content-Location");
  REQUIRE(location);
  CHECK(json_of(fixture.get(*location))["id"] == id);
  CHECK(fixture.call("DELETE", target).status == 204);
}

TEST_CASE("impossible names are refused with the reason") {
  Fixture fixture;
  const auto [target, field] = GENERATE(table<std::string, std::string>({
      {"/v1/services/a%2Fb/instances/c", "service"},
      {"/v1/services/../instances/c", "service"},
      {"/v1/services/caf%E9/instances/c", "service"},
      {"/v1/services//instances/c", "service"},
      {"/v1/services/a/instances//renew", "id"},
      {"/v1/services/a/instances/..", "id"},
      {"/v1/services/a/instances/b%2Fstatus", "id"},
      {"/v1/services/a/instances/%00", "id"},
      {"/v1/services/a/instances/%FF", "id"},
      {"/v1/services/a/instances/a%0Ab", "id"},
      {"/v1/services/a/instances/http://b:80", "id"},
      {"/v1/services/a/instances/%zz", "path"},
      {"/v1/services/a/instances/b?w=%z", "query"},
  }));
  INFO(target);
  const Answer answer = fixture.put(target);
  CHECK(answer.status == 400);
  CHECK(json_of(answer)["field"] == field);
  CHECK(fixture.put("/v1/services/" + std::string(256, 's') + "/instances/a").status == 400);
  CHECK(fixture.put("/v1/services/a/instances/" + std::string(513, 'i')).status == 400);
}

TEST_CASE("a query keeps repeated and empty names, and bytes that are not text") {
  const auto split = api::v1::split_target("/v1?a=1&a=2&e=&f&g+%68=a%2Bb+c%26&h=x=y&&=z?w&%FF=%00&#i=%");
  const api::Query expected{{"a", "1"},        {"a", "2"},   {"e", ""},   {"f", ""},
                            {"g h", "a+b c&"}, {"h", "x=y"}, {"", "z?w"}, {"\xFF", std::string(1, '\0')}};
  CHECK(std::get<api::v1::Target>(split).query == expected);
  for (const char* target : {"/v1?a=%", "/v1?a=%4", "/v1?%0g=1", "/v1?a=1&%"}) {
    INFO(target);
    CHECK(std::get<api::Problem>(api::v1::split_target(target)).in == "query");
  }
}

TEST_CASE("a target may begin with two slashes") {
  Fixture fixture;
  CHECK(fixture.put("/v1/services/orders/instances/a").status == 201);
  CHECK(fixture.get("//v1/services/orders/instances/a").status == 200);
}

TEST_CASE("a body is JSON, whatever its Content-Type") {
  Fixture fixture;
  // `curl -d` sends form data, Node's fetch sends text/plain, and some clients send nothing.
  const std::string type =
      GENERATE("", "application/json", "Application/JSON; charset=\"utf-8\"", "application/merge-patch+json",
               "application/vnd.muster+json", "application/x-www-form-urlencoded", "text/plain;charset=UTF-8",
               "text/json", "*/*", "json");
  CHECK(put_with(fixture, R"({"zone": "z"})", {{"Content-Type", type}}).status == 201);
  CHECK(json_of(fixture.get(instance_path))["zone"] == "z");
  CHECK(put_with(fixture, R"({"zone": "z"})", {}).status == 200);
  const Answer form = put_with(fixture, "zone=z", {{"Content-Type", type}});
  CHECK(form.status == 400);
  CHECK(json_of(form)["field"] == "body");
}

TEST_CASE("bodies may be compressed, within the limit") {
  Fixture fixture;
  const auto gzipped = [&](const std::string& body) {
    return put_with(fixture, api::gzip(body), {{"Content-Encoding", "gzip"}});
  };
  CHECK(json_of(gzipped(R"({"zone": "z"})"))["zone"] == "z");
  const Answer bomb = gzipped(std::string(2 << 20, ' '));
  CHECK(bomb.status == 413);
  CHECK(json_of(bomb)["limit"] == "http.inflated_body_bytes");
  const Answer broken = put_with(fixture, "{}", {{"Content-Encoding", "gzip"}});
  CHECK(broken.status == 400);
  CHECK(json_of(broken)["field"] == "body");
  const Answer unknown = put_with(fixture, "{}", {{"Content-Encoding", "br"}});
  CHECK(unknown.status == 415);
  CHECK(json_of(unknown)["field"] == "Content-Encoding");
}

TEST_CASE("a node that has not yet got the state of its peers refuses to list, and accepts writes") {
  core::Settings settings = NodeRegistry::default_settings();
  settings.peers = 2;
  Fixture fixture(settings);
  CHECK(fixture.put(instance_path).status == 201);
  for (const std::string target : {"/v1/services", "/v1/services/orders", instance_path}) {
    INFO(target);
    const Answer answer = fixture.get(target);
    CHECK(answer.status == 503);
    CHECK(answer.header("Retry-After") == "1");
    CHECK(json_of(answer)["type"] == "urn:muster:problem:not-ready");
  }
  for (const std::string target : {"/v1/node", "/v1/peers", "/v1/diff", "/v1/self-preservation"}) {
    INFO(target);
    CHECK(fixture.get(target).status == 200);
  }
  CHECK(fixture.put(std::string(instance_path) + "/renew").status == 204);
  CHECK(fixture.put("/v1/services/orders/instances/unknown/renew").status == 503);
  CHECK(fixture.call("DELETE", "/v1/services/orders/instances/unknown").status == 503);
  fixture.registry.advance(std::chrono::seconds(4));  // no peer can be reached
  CHECK(fixture.get("/v1/services").status == 503);
  fixture.registry.advance(std::chrono::seconds(30));
  CHECK(fixture.get("/v1/services").status == 200);
  CHECK(fixture.put("/v1/services/orders/instances/unknown/renew").status == 404);
}

TEST_CASE("the response to a write gives the number of nodes that have it") {
  Fixture fixture;
  const std::string path = instance_path;
  CHECK(fixture.put(path + "?w=1").header("Muster-Acknowledged") == "w=1");
  CHECK(fixture.put(path + "?w=2").header("Muster-Acknowledged") == R"(w=1; requested=2; reason="no peers")");
  CHECK(fixture.put(path + "/drain?w=2").header("Muster-Acknowledged") == R"(w=1; requested=2; reason="no peers")");
  CHECK(fixture.call("PATCH", path + "/metadata?w=1").header("Muster-Acknowledged") == "w=1");
  const auto [query, field] = GENERATE(table<std::string, std::string>(
      {{"w=3", "w"}, {"w=", "w"}, {"w=all", "w"}, {"W=1", "W"}, {"x=1", "x"}, {"incarnation=1", "incarnation"}}));
  const Answer answer = fixture.put(path + "?" + query);
  CHECK(answer.status == 400);
  CHECK(json_of(answer)["field"] == field);
  CHECK(json_of(answer)["in"] == "query");
}

TEST_CASE("the incarnation of a cancel is a number") {
  Fixture fixture;
  fixture.put(instance_path);
  const std::string value = GENERATE("", "0", "-1", "x", "1x", "9007199254740993", "99999999999999999999");
  const Answer answer = fixture.call("DELETE", std::string(instance_path) + "?incarnation=" + value);
  CHECK(answer.status == 400);
  CHECK(json_of(answer)["field"] == "incarnation");
}
