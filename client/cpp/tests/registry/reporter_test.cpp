// Goal: the nodes hear of ejections and of the calls of a split in time, and a failed report harms nothing. Method:
// nodes and a clock that belong to the test.
#include "client/cpp/src/registry/reporter.hpp"

#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include "client/cpp/tests/balance/support.hpp"
#include "client/cpp/tests/registry/world.hpp"

namespace muster::registry::testing {

namespace {

using namespace std::chrono_literals;

/// The services of each request without quotes, by its second.
using Reports = std::map<int, std::string>;

struct Reporting {
  Reporting() { world.now = 1h; }

  /// Adds a service with the endpoints a to d, of which a has a share of its own if there is a split.
  Balancer& service(const std::string& name, bool has_split) {
    auto content = std::make_shared<List::Content>();
    for (const std::string id : {"a", "b", "c", "d"}) {
      const Endpoint with_share = id == "a" ? sharing(id, "2", "5 version") : sharing(id, "1", "95 others");
      content->endpoints.push_back(has_split ? with_share : an_endpoint(id));
    }
    Published published;
    published.content = content;
    fronts.push_back(std::make_shared<Front>(name));
    fronts.back()->publish(published);
    return fronts.back()->select({}, world.engine.settings)->balancer;
  }

  void eject(Balancer& balancer, const char* id) const {
    for (int call = 0; call < 3; ++call) balancer.report(id, Outcome::timeout, Time(world.now));
  }

  Reports run(Duration length) {
    Reports reports;
    for (const Duration end = world.now + length; world.now < end; world.now += 1s) {
      reporter.look(fronts);
      world.engine.loop.restart();
      world.engine.loop.run();
      REQUIRE(world.requests.size() <= 1);
      for (const HttpRequest& request : std::exchange(world.requests, {})) {
        const Json body = Json::parse(*request.body);
        CHECK(request.method + " " + request.node + request.path == "POST http://a:1/v1/reports");
        callers.insert(body.at("caller").get<std::string>());
        std::string services = body.at("services").dump();
        std::erase(services, '"');
        reports[static_cast<int>((world.now - 1h) / 1s)] = services;
      }
    }
    return reports;
  }

  int status = 204;
  std::set<std::string> callers;
  World world{two_nodes(), [this](const HttpRequest&) { return response(status, ""); }};
  std::vector<std::shared_ptr<Front>> fronts;
  Reporter reporter{world.engine};
};

}  // namespace

TEST_CASE("a client without ejections and without a split reports nothing") {
  Reporting client;
  Balancer& balancer = client.service("s", false);
  for (const Outcome outcome : {Outcome::success, Outcome::timeout, Outcome::timeout})
    balancer.report("a", outcome, Time(client.world.now));
  CHECK(client.run(1min).empty());
}

TEST_CASE("an ejection is reported at once, repeated while it is in doubt, and withdrawn") {
  Reporting client;
  Balancer& balancer = client.service("s", false);
  client.eject(balancer, "a");
  CHECK(client.run(3s) == Reports{{0, "[{ejected:[a],service:s}]"}});
  client.eject(balancer, "b");
  const std::string both = "[{ejected:[a,b],service:s}]";
  CHECK(client.run(13s) == Reports{{3, both}, {8, both}, {13, both}});
  balancer.report("b", Outcome::success, Time(client.world.now));
  // With its jitter, the ejection of "a" is in doubt until 18 to 22 s.
  CHECK(client.run(10min) == Reports{{18, "[{ejected:[a],service:s}]"}, {23, "[{ejected:[],service:s}]"}});
}

TEST_CASE("each client keeps a name of its own in reports, although they have the same client_id") {
  Reporting one;
  Reporting other;
  for (Reporting* client : {&one, &other}) {
    client->eject(client->service("s", false), "a");
    CHECK(client->run(6s).size() == 2);
    CHECK(client->callers.size() == 1);
  }
  CHECK(one.callers != other.callers);
}

TEST_CASE("the attempts at each group of a split are reported once") {
  Reporting client;
  Balancer& balancer = client.service("s", true);
  for (const Outcome outcome : {Outcome::timeout, Outcome::not_sent, Outcome::success, Outcome::network_error,
                                Outcome::server_error, Outcome::rejected, Outcome::cancelled, Outcome::caller_error})
    balancer.report("a", outcome, Time(client.world.now));
  for (const char* id : {"b", "c"}) balancer.report(id, Outcome::success, Time(client.world.now));
  client.status = 500;
  CHECK(client.run(1min) ==
        Reports{
            {5, "[{calls:[{calls:2,failures:0,version:null},{calls:6,failures:4,version:2}],ejected:[],service:s}]"}});
  balancer.report("b", Outcome::timeout, Time(client.world.now));
  CHECK(client.run(1min) == Reports{{65, "[{calls:[{calls:1,failures:1,version:null}],ejected:[],service:s}]"}});
}

TEST_CASE("a failed report has no effect, except for a pause if the node takes none") {
  for (const auto& [status, next] :
       std::map<int, int>{{0, 5}, {429, 5}, {503, 5}, {401, 60}, {403, 60}, {404, 60}, {405, 60}}) {
    INFO(status);
    Reporting client;
    client.status = status;
    client.eject(client.service("s", false), "a");
    const Reports reports = client.run(61s);
    REQUIRE(reports.size() >= 2);
    CHECK(std::next(reports.begin())->first == next);
    CHECK(client.world.engine.nodes.show().quarantined.empty());
    CHECK(client.world.log.empty());
  }
}

TEST_CASE("services that do not fit into a report go with the next") {
  Reporting client;
  for (int number = 0; number < 130; ++number)
    client.service(std::to_string(number), true).report("a", Outcome::success, Time(client.world.now));
  std::map<int, std::ptrdiff_t> sizes;
  for (const auto& [second, services] : client.run(1min))
    sizes[second] = std::ranges::count(services, 'j');  // "ejected"
  CHECK(sizes == std::map<int, std::ptrdiff_t>{{5, 100}, {6, 30}});
}

}  // namespace muster::registry::testing
