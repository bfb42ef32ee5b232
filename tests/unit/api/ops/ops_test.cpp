#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include "server/api/ops/operations_api.hpp"
#include "tests/unit/api/v1/fixture.hpp"

// Goal: the operations API shows health, readiness, metrics, the description of the native API, and a front page.
using namespace muster;
using namespace muster::test;

namespace {

struct Ops {
  bool ready = true;
  api::Access access;
  api::ops::OperationsApi api{access,
                              {.ready = [this] { return ready; },
                               .readyz_refusal = [this] { return std::string(ready ? "" : "The node is draining."); },
                               .metrics = [](auto done) { done("muster_instances 1\n"); }}};

  Answer call(const std::string& method, const std::string& target) {
    return send(api, Call{.method = method, .target = target, .body = {}, .headers = {{"Host", "reg.example:8761"}}});
  }
};

}  // namespace

TEST_CASE("a process that runs is healthy, but is ready only when it can serve the registry") {
  Ops ops;
  CHECK(ops.call("GET", "/healthz").status == 200);
  CHECK(ops.call("GET", "/readyz").status == 200);
  CHECK(ops.call("GET", "/readyz").header("Cache-Control") == "no-store");
  ops.ready = false;
  CHECK(ops.call("GET", "/healthz").status == 200);
  const Answer answer = ops.call("GET", "/readyz?verbose");
  CHECK(answer.status == 503);
  CHECK(answer.content_type == "application/problem+json");
  CHECK(json_of(answer)["detail"] == "The node is draining.");
  CHECK(answer.header_lines == "Retry-After: 1\r\nCache-Control: no-store\r\n");
}

TEST_CASE("a health check with OPTIONS fails while the node is not ready, unless it asks for liveness") {
  Ops ops;
  for (const bool ready : {true, false}) {
    ops.ready = ready;
    for (const char* path : {"/", "*", "/readyz", "/actuator/health", "/actuator/health/readiness"})
      CHECK(ops.call("OPTIONS", path).status == (ready ? 204U : 503U));
    for (const char* path : {"/healthz", "/actuator/health/liveness"}) CHECK(ops.call("OPTIONS", path).status == 204);
  }
}

TEST_CASE("health checks for Spring's Eureka server work with this server") {
  Ops ops;
  for (const char* path : {"/actuator/health", "/actuator/health/", "/actuator/health/readiness"}) {
    INFO(path);
    ops.ready = true;
    const Answer up = ops.call("GET", path);
    CHECK(up.status == 200);
    CHECK(up.content_type == "application/json");
    CHECK(json_of(up)["status"] == "UP");
    ops.ready = false;
    CHECK(ops.call("GET", path).status == 503);
    CHECK(json_of(ops.call("GET", path))["status"] == "OUT_OF_SERVICE");
  }
  CHECK(ops.call("GET", "/actuator/health/liveness").status == 200);
  CHECK(ops.call("GET", "/actuator/healthy").status == 404);
}

TEST_CASE("metrics are in the text format that Prometheus reads") {
  Ops ops;
  const Answer answer = ops.call("GET", "/metrics");
  CHECK(answer.status == 200);
  CHECK(answer.content_type == "text/plain; version=0.0.4; charset=utf-8");
  CHECK(answer.body == "muster_instances 1\n");
}

TEST_CASE("the description of the native API is served, and names every route") {
  Ops ops;
  const Answer answer = ops.call("GET", "/openapi.json");
  CHECK(answer.status == 200);
  CHECK(answer.content_type == "application/json");
  const Json document = json_of(answer);
  CHECK(document["openapi"].get<std::string>().starts_with("3."));
  for (const char* path : {"/v1/services",
                           "/v1/services/{service}",
                           "/v1/services/{service}/instances",
                           "/v1/services/{service}/instances/{id}",
                           "/v1/services/{service}/instances/{id}/renew",
                           "/v1/services/{service}/instances/{id}/status",
                           "/v1/services/{service}/instances/{id}/drain",
                           "/v1/services/{service}/instances/{id}/metadata",
                           "/v1/renew",
                           "/v1/self-preservation",
                           "/v1/self-preservation/{kind}",
                           "/v1/self-preservation/{kind}/{name}",
                           "/v1/overrides",
                           "/v1/node",
                           "/v1/events",
                           "/healthz",
                           "/readyz",
                           "/metrics",
                           "/openapi.json",
                           "/actuator/health",
                           "/"}) {
    INFO(path);
    CHECK(document["paths"].contains(path));
  }
  Call call{
      .method = "GET", .target = "/openapi.json", .body = {}, .headers = {{"If-None-Match", *answer.header("ETag")}}};
  CHECK(send(ops.api, call).status == 304);
}

TEST_CASE("the front page shows a command that works at this node") {
  Ops ops;
  const Answer answer = ops.call("GET", "/");
  CHECK(answer.status == 200);
  CHECK(answer.content_type == "text/plain; charset=utf-8");
  CHECK(answer.body.find("curl -X PUT    http://reg.example:8761/v1/services/demo/instances/a") != std::string::npos);
  Call call{.method = "GET", .target = "/", .body = {}, .headers = {{"Host", "a$(reboot)"}}};
  CHECK(send(ops.api, call).body.find("reboot") == std::string::npos);
}

TEST_CASE("the front page names every list of the native API") {
  Ops ops;
  const std::string page = ops.call("GET", "/").body;
  const Json description = json_of(ops.call("GET", "/openapi.json"));
  CHECK(description["paths"].contains("/v1/peers"));
  for (const auto& [path, methods] : description["paths"].items()) {
    if (!path.starts_with("/v1/") || path.find('{') != std::string::npos || !methods.contains("get")) continue;
    INFO(path);
    CHECK(page.find("\n" + path + " ") != std::string::npos);
  }
}

TEST_CASE("other paths and methods are problems") {
  Ops ops;
  const Answer nowhere = ops.call("GET", "/favicon.ico");
  CHECK(nowhere.status == 404);
  CHECK(nowhere.content_type == "application/problem+json");
  const Answer post = ops.call("POST", "/metrics");
  CHECK(post.status == 405);
  CHECK(post.header("Allow") == "GET, HEAD, OPTIONS");
  CHECK(ops.call("OPTIONS", "/metrics").status == 204);
  CHECK(ops.call("HEAD", "/healthz").status == 200);
}
