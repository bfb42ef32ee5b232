// Goal: each request reaches its API. Method: three handlers that record which of them was called.
#include <catch2/catch.hpp>

#include "server/api/http/router.hpp"
#include "tests/support/exchange.hpp"

namespace {

using namespace muster::api;

struct IgnoringResponder final : muster::test::PatientResponder {
  void respond(Response) override {}
};

struct Named final : Handler {
  explicit Named(std::string name_of_api, std::string& called) : name(std::move(name_of_api)), last(called) {}
  void handle(const Request&, Responder&) override { last = name; }
  std::string name;
  std::string& last;
};

}  // namespace

TEST_CASE("the first path segment chooses the API") {
  std::string called;
  Named eureka("eureka", called);
  Named v1("v1", called);
  Named ops("ops", called);
  Router router(ops);
  router.add("eureka", eureka);
  router.add("v1", v1);
  const auto api_of = [&](std::string_view target) {
    IgnoringResponder ignored;
    Request request;
    request.target = target;
    called.clear();
    router.handle(request, ignored);
    return called;
  };
  CHECK(api_of("/eureka/apps") == "eureka");
  CHECK(api_of("/eureka") == "eureka");
  CHECK(api_of("//eureka?x") == "eureka");
  CHECK(api_of("/eureka;x=1/apps") == "eureka");
  CHECK(api_of("/v1/services") == "v1");
  CHECK(api_of("/v1") == "v1");
  for (const char* target : {"/", "", "/v12", "/eurekas", "/Eureka/apps", "/healthz", "*", "?eureka"}) {
    INFO(target);
    CHECK(api_of(target) == "ops");
  }
}
