// Goal: a cut-off node fails only those requests that make a client move, and loses nothing by it.
// Method: requests to the API on a real core, each on a new connection. tests/unit/core has the counting.
#include <catch2/catch.hpp>

#include "tests/unit/api/eureka/fixture.hpp"

namespace muster::test {
namespace {

struct CutOffEurekaServer : EurekaServer {
  CutOffEurekaServer() {
    REQUIRE(post({}).status == 204);
    send_away.set({.isolated = true, .peers = 2, .silent = 2});
  }
  unsigned renew(Headers headers = {}) { return send("PUT", instance, std::move(headers)).status; }

  const std::string instance = "/eureka/apps/BILLING/" + Body{}.id;
};

}  // namespace

TEST_CASE_METHOD(CutOffEurekaServer, "a heartbeat that sends its client away still renews the lease") {
  registry.advance(std::chrono::seconds(80));
  CHECK(renew() == 502);
  registry.advance(std::chrono::seconds(30));
  const core::InstanceState state = registry.core().instance({"billing", Body{}.id});
  CHECK(state.entry);
  CHECK(registry.core().gauges().late == 0);
  CHECK(renew() == 502);  // it may be the client's retry
  CHECK(renew() == 200);
}

TEST_CASE_METHOD(CutOffEurekaServer, "a cut-off node serves registrations, cancels, first reads and unknown clients") {
  CHECK(renew() == 502);
  CHECK(get("/eureka/apps/delta").status == 502);
  CHECK(post({}).status == 204);
  for (const char* list : {"/eureka/apps", "/eureka/vips/billing", "/eureka/apps/BILLING"})
    CHECK(get(list).status == 200);
  CHECK(send("DELETE", instance).status == 200);
  CHECK(renew() == 404);
}

TEST_CASE_METHOD(CutOffEurekaServer, "the read of another program at one address is not taken for a client's retry") {
  const auto read_as = [this](const char* program) {
    return get("/eureka/apps/delta", {{"User-Agent", program}}).status;
  };
  const char* const spring = "Apache-HttpClient/5.5 (Java/25)";
  const char* const other = "Steeltoe/4.0";
  CHECK(read_as(other) == 502);
  CHECK(read_as(other) == 502);
  CHECK(read_as(spring) == 502);
  CHECK(read_as(other) == 200);
  registry.advance(std::chrono::seconds(3));
  CHECK(read_as(spring) == 502);
  CHECK(read_as(spring) == 200);
}

TEST_CASE_METHOD(CutOffEurekaServer, "a cut-off node serves Java servers, scripts and health checks") {
  CHECK(renew({{"x-netflix-discovery-replication", "true"}}) == 200);
  CHECK(renew({{"User-Agent", "curl/8.5.0"}}) == 200);
  CHECK(get("/eureka/apps/delta", {{"User-Agent", "python-requests/2.31.0"}}).status == 200);
  CHECK(send("HEAD", "/eureka/apps/delta").status == 200);
  CHECK(send_away.sent_away() == 0);
}

TEST_CASE_METHOD(CutOffEurekaServer, "py-eureka-client is sent away by its heartbeat, and not by its delta") {
  const Headers python = {{"Accept-Encoding", "gzip, deflate"}, {"Connection", "close"}};
  CHECK(get("/eureka/apps/delta", python).status == 200);
  CHECK(renew(python) == 502);
}

}  // namespace muster::test
