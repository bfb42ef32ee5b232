// Goal: heartbeats do not wait behind other requests. Method: many requests arrive before the loop runs, and the
// handler notes their order.
#include <catch2/catch.hpp>

#include <algorithm>
#include <vector>

#include "tests/net/one_loop.hpp"

namespace muster::test {
namespace {

struct OrderOfRequests final : api::Handler {
  void handle(const api::Request& request, api::Responder& responder) override {
    targets.emplace_back(request.target);
    request.connection->renews = request.target == "/renew";
    responder.respond({});
  }
  std::vector<std::string> targets;
};

}  // namespace

TEST_CASE("a heartbeat overtakes the requests of other connections") {
  constexpr std::size_t others = 400;
  OrderOfRequests order;
  OneLoop one(order);
  Client renewing(one.port());
  renewing.send(request("PUT", "/renew"));
  std::vector<Client> clients;
  for (std::size_t i = 0; i < others; ++i) clients.emplace_back(one.port());
  REQUIRE(one.until([&] { return one.open() == others + 1 && order.targets.size() == 1; }));
  order.targets.clear();
  for (Client& client : clients) client.send(request("GET", "/"));
  renewing.send(request("PUT", "/renew"));
  REQUIRE(one.until([&] { return order.targets.size() == others + 1; }));
  CHECK(std::find(order.targets.begin(), order.targets.end(), "/renew") < order.targets.begin() + others / 2);
}

}  // namespace muster::test
