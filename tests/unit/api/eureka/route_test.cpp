// Goal: every path and method of the Eureka API leads to its resource, or to the status code that clients expect.
// Method: paths as clients write them, and the allowed methods that were recorded from a real server.
#include <catch2/catch.hpp>

#include "fixture.hpp"

namespace {

using namespace muster;

void register_instance(test::EurekaServer& server, const char* app, const char* id) {
  test::Body body;
  body.app = app;
  body.id = id;
  REQUIRE(server.post(body).status == 204);
}

}  // namespace

TEST_CASE("a path means the same with or without a version, and with additional slashes") {
  test::EurekaServer server;
  register_instance(server, "A", "i");
  register_instance(server, "DELTA", "x");
  const std::string delta = server.get("/eureka/apps/delta").body;
  REQUIRE(delta != server.get("/eureka/apps").body);
  // How the response begins, or the methods of a path that cannot be read.
  const std::pair<const char*, const char*> paths[] = {
      {"/apps", R"({"applications":{"versions__delta":"1",)"},
      {"/apps//", R"({"applications":{"versions__delta":"1",)"},
      {"/apps/delta/", delta.c_str()},
      {"/apps/DELTA", R"({"application":{"name":"DELTA",)"},
      {"/apps/a", R"({"application":{"name":"A",)"},
      {"/apps//a//i/", R"({"instance":{"instanceId":"i",)"},
      {"/apps/delta/x", R"({"instance":{"instanceId":"x",)"},
      {"/apps/a/i/status", "DELETE, OPTIONS, PUT"},
      {"/apps/a/i/metadata", "OPTIONS, PUT"},
      {"/instances/i;x=1", R"({"instance":{"instanceId":"i",)"},
      {"/vips/billing", R"({"applications":{"versions__delta":"-1",)"},
      {"/svips/sbilling", R"({"applications":{"versions__delta":"-1",)"},
      {"/status", R"({"generalStats":)"},
      {"/asg/g/status", "OPTIONS, PUT"},
  };
  for (const char* base : {"/eureka", "/eureka/v2", "//eureka", "/eureka//v2/", "/eureka/v1", "/eureka/V2",
                           "/eureka/2.0", "/eureka;a=b"}) {
    for (const auto& [path, expected] : paths) {
      INFO(base << path);
      const test::Answer answer = server.get(std::string(base) + path);
      const std::string seen = answer.status == 405 ? answer.header("Allow").value() : answer.body;
      CHECK(seen.substr(0, std::string_view(expected).size()) == expected);
    }
  }
}

TEST_CASE("everything after the application is the id, including slashes") {
  test::EurekaServer server;
  const auto id_at = [&](const char* path) {
    const std::string body = server.get(path).body;
    constexpr std::string_view before = R"({"instance":{"instanceId":")";
    return body.starts_with(before) ? body.substr(before.size(), body.find('"', before.size()) - before.size()) : "";
  };
  for (const char* id : {"http://h:1/x", "/i/", "b/c", "status", "metadata"}) register_instance(server, "A", id);
  CHECK(id_at("/eureka/apps/a/http://h:1/x") == "http://h:1/x");
  CHECK(id_at("/eureka/apps/a//i/") == "/i/");
  CHECK(id_at("/eureka/apps/a/status") == "status");
  CHECK(id_at("/eureka/apps/a/metadata") == "metadata");
  CHECK(id_at("/eureka/v1/instances/b/c") == "b/c");
  CHECK(server.send("PUT", "/eureka/apps/a/b/c/status?value=DOWN").status == 200);
  CHECK(server.get("/eureka/apps/a/b/c").body.find(R"("status":"DOWN")") != std::string::npos);
  CHECK(server.send("PUT", "/eureka/apps/a/status/status?value=DOWN").status == 200);
  CHECK(server.get("/eureka/apps/a/status").body.find(R"("status":"DOWN")") != std::string::npos);
}

TEST_CASE("any other path gets 404") {
  for (const char* path :
       {"/eureka", "/eureka/", "/eureka/v2", "/eureka/v2/v2/apps", "/eureka/Apps", "/eureka/vips", "/eureka/svips/",
        "/eureka/instances", "/eureka/lastn", "/eureka/serverinfo/statusoverrides", "/eureka/peerreplication/",
        "/eureka/asg/g", "/eureka/status/apps", "/eureka/application.wadl", "/apps"}) {
    INFO(path);
    test::EurekaServer server;
    const auto answer = server.get(path);
    CHECK(answer.status == 404);
    CHECK(answer.body.empty());
    CHECK(server.send("OPTIONS", path).status == 404);
  }
}

TEST_CASE("the response to a wrong method lists the allowed methods") {
  test::EurekaServer server;
  const auto check = [&](const char* path, const char* allow, const char* allow_of_options,
                         std::initializer_list<const char*> wrong) {
    INFO(path);
    for (const char* method : wrong) {
      INFO(method);
      const auto answer = server.send(method, path);
      CHECK(answer.status == 405);
      CHECK(answer.header("Allow") == std::string(allow));
      CHECK(answer.body.find(allow) != std::string::npos);
    }
    const auto options = server.send("OPTIONS", path, {{"Accept", "text/html"}});
    CHECK(options.status == 200);
    CHECK(options.header("Allow") == std::string(allow_of_options));
    CHECK(options.body.empty());
  };
  const auto reads = {"POST", "PUT", "DELETE", "PATCH", "TRACE", "FOO"};
  for (const char* path : {"/eureka/apps", "/eureka/apps/delta", "/eureka/instances/i", "/eureka/vips/v",
                           "/eureka/svips/v", "/eureka/status"})
    check(path, "GET, OPTIONS", "GET, HEAD, OPTIONS", reads);
  check("/eureka/apps/A", "GET, OPTIONS, POST", "GET, HEAD, OPTIONS, POST", {"PUT", "DELETE", "PATCH"});
  check("/eureka/apps/A/i", "DELETE, GET, OPTIONS, PUT", "DELETE, GET, HEAD, OPTIONS, PUT", {"POST", "PATCH"});
  check("/eureka/apps/A/i/status", "DELETE, OPTIONS, PUT", "DELETE, OPTIONS, PUT", {"GET", "HEAD", "POST", "PATCH"});
  check("/eureka/apps/A/i/metadata", "OPTIONS, PUT", "OPTIONS, PUT", {"GET", "HEAD", "POST", "DELETE", "PATCH"});
  check("/eureka/asg/g/status", "OPTIONS, PUT", "OPTIONS, PUT", {"GET", "POST"});
  check("/eureka/peerreplication/batch/", "OPTIONS, POST", "OPTIONS, POST", {"GET", "PUT"});
}

TEST_CASE("a path that cannot be decoded is refused") {
  test::EurekaServer server;
  for (const char* path : {"/eureka/apps/%zz", "/eureka/apps/%ff", "/eureka/apps/%zz/i", "/eureka/apps/A?x=%"}) {
    INFO(path);
    const auto answer = server.get(path);
    CHECK(answer.status == 400);
    CHECK(answer.body.find("cannot be decoded") != std::string::npos);
  }
}
