// Goal: Admin sends nothing that is wrong, and reports nodes that fail. tests/functional/command/test_command*.py
// have real nodes. Method: the public API, and ports that refuse connections.
#include "muster/admin.hpp"

#include <catch2/catch.hpp>

#include "client/cpp/tests/registry/offline.hpp"

namespace muster {

TEST_CASE("an admin refuses requests that could mean something else") {
  const ClosedPort port;
  Admin admin = *Admin::create(without_registry(port));
  for (const char* path : {"", "v1/node", "/v1/node?a=b", "/v1/node HTTP/1.1\r\nA: b", "/v1/services/"}) {
    CHECK(admin.request({.path = path}).error().kind == ErrorKind::invalid);
  }
  CHECK(admin.request({.method = "get", .path = "/v1/node"}).error().kind == ErrorKind::invalid);
  CHECK(admin.request({.path = "/v1/node", .node = "somewhere"}).error().kind == ErrorKind::invalid);
  CHECK(admin.cancel("orders", "").error().kind == ErrorKind::invalid);
  CHECK(admin.undrain("", "o1").error().kind == ErrorKind::invalid);
  CHECK(admin.set_weight("orders", "o1", -1).error().kind == ErrorKind::invalid);
  CHECK(Admin::instance_path("a b", "c/d") == "/v1/services/a%20b/instances/c%2Fd");
}

TEST_CASE("an admin names each node that failed, and its watch outlives it") {
  const std::vector<ClosedPort> ports(5);
  Settings settings;
  for (const ClosedPort& port : ports) settings.nodes.push_back(port.url());
  const Error of_request = Admin::create(settings)->summary().error();
  Admin::Watch watch = Admin::create(settings)->watch();
  const Error of_watch = watch.next(std::chrono::seconds(60)).error();
  for (const Error& error : {of_request, of_watch}) {
    CHECK(error.kind == ErrorKind::unavailable);
    for (const ClosedPort& port : ports) CHECK(error.message.find(port.url()) != std::string::npos);
  }
  CHECK(watch.next(std::chrono::milliseconds(0))->empty());  // it is destroyed while it waits for its next try
}

}  // namespace muster
