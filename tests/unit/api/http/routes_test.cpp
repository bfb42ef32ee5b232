// Goal: nobody adds a route or changes its role by accident. Method: the test has a list of all routes with their
// roles, and compares it with the tables of the APIs. It also compares openapi.json with the tables.
#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include <set>
#include <string>

#include "proto/v1/openapi.hpp"
#include "server/api/eureka/eureka_api.hpp"
#include "server/api/http/routes.hpp"
#include "server/api/ops/operations_api.hpp"
#include "server/api/v1/native_api.hpp"

namespace {

using namespace muster::api;

/// Not for HEAD: the list begins with the method itself, and GET implies HEAD.
std::string name_of(Method method) {
  return std::string(with_implied_methods(Methods().set(static_cast<std::size_t>(method))).front());
}

std::vector<std::string> lines_of(const std::vector<Endpoint>& endpoints) {
  std::vector<std::string> lines;
  for (const Endpoint& each : endpoints)
    lines.push_back(role_text(each.role) + " " + name_of(each.method) + " " + std::string(each.path.text()));
  return lines;
}

constexpr Route<int> routes[] = {
    {"/", Method::get, Role::open, 1},
    {"/a/b", Method::get, Role::read, 2},
    {"/a/{x}", Method::get, Role::read, 3},
    {"/a/{x}", Method::post, Role::operate, 4},
    {"/a/{x...}/end", Method::delete_, Role::operate, 5},
    {"/a/{x...}", Method::put, Role::operate, 6},
};

using Path = std::vector<std::string>;

int found(Method method, const Path& path) {
  const auto route = find_route(routes, method, path).route;
  return route == nullptr ? 0 : route->handler;
}

std::string allowed(Method method, const Path& path) {
  return allow_header(find_route(routes, method, path).allowed);
}

}  // namespace

TEST_CASE("every route of Eureka's API has the role that its clients need") {
  CHECK(lines_of(muster::api::eureka::EurekaApi::endpoints()) ==
        std::vector<std::string>{
            "read GET /eureka/apps",
            "read GET /eureka/apps/delta",
            "read GET /eureka/apps/{app}",
            "register POST /eureka/apps/{app}",
            "register or operate PUT /eureka/apps/{app}/{id...}/status",
            "register or operate DELETE /eureka/apps/{app}/{id...}/status",
            "register or operate PUT /eureka/apps/{app}/{id...}/metadata",
            "register PUT /eureka/apps/{app}/{id...}",
            "register or operate DELETE /eureka/apps/{app}/{id...}",
            "read GET /eureka/apps/{app}/{id...}",
            "read GET /eureka/instances/{id...}",
            "read GET /eureka/vips/{vip...}",
            "read GET /eureka/svips/{vip...}",
            "read GET /eureka/status",
            "operate PUT /eureka/asg/{group}/status",
            "replicate POST /eureka/peerreplication/batch",
        });
}

TEST_CASE("every route of the native API and the operations API has the role that its clients need") {
  CHECK(lines_of(muster::api::v1::NativeApi::endpoints()) ==
        std::vector<std::string>{
            "read GET /v1/services",
            "read GET /v1/services/{service}",
            "register POST /v1/services/{service}/instances",
            "read GET /v1/services/{service}/instances/{id}",
            "register PUT /v1/services/{service}/instances/{id}",
            "register or operate DELETE /v1/services/{service}/instances/{id}",
            "register PUT /v1/services/{service}/instances/{id}/renew",
            "register PUT /v1/services/{service}/instances/{id}/status",
            "operate PUT /v1/services/{service}/instances/{id}/drain",
            "operate DELETE /v1/services/{service}/instances/{id}/drain",
            "operate PUT /v1/services/{service}/instances/{id}/enable",
            "register or operate PATCH /v1/services/{service}/instances/{id}/metadata",
            "register or operate DELETE /v1/services/{service}/instances/{id}/metadata",
            "read GET /v1/instances",
            "read GET /v1/hosts",
            "operate PUT /v1/hosts/drain",
            "operate DELETE /v1/hosts/drain",
            "read GET /v1/summary",
            "open GET /v1/whoami",
            "read GET /v1/watch",
            "read DELETE /v1/watch/{stream}",
            "register POST /v1/renew",
            "read GET /v1/self-preservation",
            "operate DELETE /v1/self-preservation/{kind}",
            "operate DELETE /v1/self-preservation/{kind}/{name...}",
            "read GET /v1/overrides",
            "read GET /v1/node",
            "read GET /v1/peers",
            "read GET /v1/diff",
            "read GET /v1/alerts",
            "operate PUT /v1/retired/services/{service}",
            "operate PUT /v1/retired/nodes/{node}",
            "operate GET /v1/snapshot",
            "operate DELETE /v1/data-wait",
            "read GET /v1/events",
            "read GET /v1/history",
            "read GET /v1/watchers",
            "read GET /v1/calls",
            "read GET /v1/services/{service}/split",
            "operate PUT /v1/services/{service}/split",
            "operate DELETE /v1/services/{service}/split",
            "read POST /v1/reports",
            "read GET /v1/deregistrations",
            "operate PUT /v1/services/{service}/instances/{id}/restore",
        });
  CHECK(lines_of(muster::api::ops::OperationsApi::endpoints()) == std::vector<std::string>{
                                                                      "read GET /",
                                                                      "open GET /healthz",
                                                                      "open GET /readyz",
                                                                      "read GET /metrics",
                                                                      "read GET /openapi.json",
                                                                      "open GET /actuator/health",
                                                                      "open GET /actuator/health/liveness",
                                                                      "open GET /actuator/health/readiness",
                                                                      "open GET /ui",
                                                                      "open GET /ui/{file...}",
                                                                  });
}

TEST_CASE("openapi.json has exactly the routes of the native API and the operations API") {
  std::set<std::string> served;
  for (const auto& endpoints :
       {muster::api::v1::NativeApi::endpoints(), muster::api::ops::OperationsApi::endpoints()}) {
    for (const Endpoint& each : endpoints) {
      std::string path(each.path.text());
      if (const auto dots = path.find("...}"); dots != std::string::npos) path.erase(dots, 3);
      served.insert(name_of(each.method) + " " + path);
    }
  }
  std::set<std::string> described;
  const auto document = nlohmann::json::parse(muster::v1::openapi_json());
  for (const auto& [path, methods] : document.at("paths").items()) {
    for (const auto& [method, operation] : methods.items()) {
      if (method == "parameters") continue;
      std::string name = method;
      for (char& c : name) c = static_cast<char>(c - 'a' + 'A');
      described.insert(name + " " + path);
    }
  }
  CHECK(described == served);
}

TEST_CASE("the first path that matches is used") {
  CHECK(found(Method::get, {""}) == 1);
  CHECK(found(Method::get, {"a", "b"}) == 2);
  CHECK(found(Method::get, {"a", "c"}) == 3);
  CHECK(found(Method::post, {"a", "c"}) == 4);
  CHECK(found(Method::post, {"a", "b"}) == 0);
  CHECK(found(Method::delete_, {"a", "b", "end"}) == 5);
  CHECK(found(Method::delete_, {"a", "b", "c", "d", "end"}) == 5);
  CHECK(found(Method::put, {"a", "b", "c", "d"}) == 6);
  CHECK(found(Method::put, {"b", "b", "c"}) == 0);
}

TEST_CASE("the table gives the methods of a path") {
  CHECK(found(Method::head, {"a", "c"}) == 3);
  CHECK(allowed(Method::head, {"a", "c"}).empty());
  CHECK(allowed(Method::options, {"a", "c"}) == "GET, HEAD, POST, OPTIONS");
  CHECK(allowed(Method::other, {"a", "b"}) == "GET, HEAD, OPTIONS");
  CHECK(allowed(Method::head, {"a", "b", "c"}) == "PUT, OPTIONS");
  CHECK(allowed(Method::options, {"b"}).empty());
}
