// Goal: no route is open by oversight, and limits hit only those who exceed them. Method: the test walks the tables of
// all APIs, and sends each request with each kind of token.
#include <catch2/catch.hpp>

#include <map>
#include <set>

#include "server/api/apis.hpp"
#include "server/api/lists/json_list.hpp"
#include "tests/support/exchange.hpp"
#include "tests/support/node_registry.hpp"

namespace muster::test {
namespace {

const std::map<std::string, std::string> roles_by_token{
    {"reader", "read"},      {"owner", "register:ord*"}, {"neighbour", "register:carts"},
    {"operator", "operate"}, {"java", "replicate"},      {"admin", "read operate register:*"}};

struct OneJavaServer final : api::eureka::JavaServers {
  std::string name_of(const std::string& address, std::string_view) override { return address; }
  bool is_server(std::string_view) const override { return false; }
  void on_lost_override(const core::Key&) override {}
  void on_batch(const std::string&, std::size_t, std::size_t) override {}
};

struct Guarded {
  explicit Guarded(api::AccessSettings settings = {})
      : access(std::move(settings), {.now = [this] { return registry.monotonic(); }}) {
    apis.eureka().set_java_servers(&java);
    std::string file;
    for (const auto& [token, roles] : roles_by_token) file += token + " " + api::token_hash(token) + " " + roles + "\n";
    access.set_tokens(std::make_shared<api::Tokens>(std::get<api::Tokens>(api::Tokens::parse(file))));
    REQUIRE(call("admin", "PUT", "/v1/services/orders/instances/a").status == 201);
  }

  Answer call(const std::string& token, std::string method, std::string target, std::string body = {}) {
    Call one{std::move(method), std::move(target), std::move(body), {}, address};
    one.headers = headers;
    if (!token.empty()) one.headers.emplace_back("Authorization", "Bearer " + token);
    return send(apis.handler(), one);
  }

  /// Sends a request for the instance orders/a.
  Answer call(const std::string& token, const api::Endpoint& route, const std::string& query = {}) {
    std::string target, body;
    for (std::size_t at = 0; at < route.path.size(); ++at) {
      const std::string_view part = route.path.part(at);
      target.append("/").append(part.starts_with("{id") ? "a" : part.starts_with('{') ? "orders" : part);
    }
    if (target == "/v1/renew") body = R"({"instances": [{"service": "orders", "id": "a"}]})";
    if (target.starts_with("/v1/") && target.ends_with("/status")) body = R"({"status": "UP"})";
    if (route.method == api::Method::patch) body = R"({"key": "value"})";
    if (target == "/eureka/apps/orders")
      body = R"({"instance": {"app": "ORDERS", "instanceId": "a", "hostName": "h", "ipAddr": "10.0.0.1",
                              "dataCenterInfo": {"name": "MyOwn"}}})";
    if (route.role == api::Role::replicate)
      body = R"({"replicationList": [{"appName": "ORDERS", "id": "a", "action": "Heartbeat", "lastDirtyTimestamp": 1},
                                     {"appName": "ORDERS", "id": "a", "action": "Cancel"}]})";
    const auto method = api::with_implied_methods(api::Methods().set(static_cast<std::size_t>(route.method))).front();
    return call(token, std::string(method), target + query, body);
  }

  static api::Apis::Sources sources() {
    const auto text = [](auto&&...) { return std::string("private"); };
    const auto retire = [](auto&&...) { return api::v1::Retired{}; };
    const api::v1::RecoveryActions recovery{[](auto&&, auto&& done) { done(api::SharedBytes{}); },
                                            [](auto&&) { return false; }};
    return {[] { return api::eureka::Replicas{}; },
            {.node = text,
             .peers = text,
             .diff = text,
             .events = [](auto&&, auto&& done) { done("private"); },
             .calls = [](auto&&, auto&& done) { return done(api::v1::CollectedCalls()), true; },
             .alerts = text,
             .retire = retire,
             .recovery = recovery,
             .history = [](auto&&, auto&& done) { done(std::make_shared<const api::JsonList>("private", false)); }},
            {[] { return false; }, text, [](auto done) { done(""); }}};
  }

  std::string address = "192.0.2.1";
  std::vector<std::pair<std::string, std::string>> headers;
  OneJavaServer java;
  NodeRegistry registry;
  InlineBackground background;
  api::Access access;
  api::Apis apis{registry, background, access, {}, sources()};
};

}  // namespace

TEST_CASE("every route of every API refuses all clients without its role") {
  const std::set<std::string> everybody{"", "unknown", "reader", "owner", "neighbour", "operator", "java"};
  const std::map<api::Role, std::set<std::string>> allowed{
      {api::Role::open, everybody},       {api::Role::read, {"reader"}},
      {api::Role::register_, {"owner"}},  {api::Role::register_or_operate, {"owner", "operator"}},
      {api::Role::operate, {"operator"}}, {api::Role::replicate, {"java"}},
      {api::Role::read_all, {"reader"}},  {api::Role::operate_all, {"operator"}}};
  for (const auto& table :
       {api::eureka::EurekaApi::endpoints(), api::v1::NativeApi::endpoints(), api::ops::OperationsApi::endpoints()}) {
    for (const api::Endpoint& route : table) {
      for (const std::string& token : everybody) {
        Guarded node;
        const auto revision = node.registry.node().revision();
        const Answer answer = node.call(token, route);
        CAPTURE(route.path.text(), route.method, token, answer.body);
        const bool tells_of_wrong_token = route.path.text() == "/v1/whoami" && token == "unknown";
        const bool needs_two_roles = route.path.text() == "/v1/snapshot";
        if (allowed.at(route.role).contains(token) && !tells_of_wrong_token && !needs_two_roles) {
          CHECK((answer.status >= 200 && answer.status != 401 && answer.status != 403));
        } else {
          CHECK(answer.status == (roles_by_token.contains(token) ? 403 : 401));
          CHECK(node.registry.node().revision() == revision);
        }
      }
    }
  }
}

TEST_CASE("no response shows a client without the role read what others have written") {
  const auto fill = [](Guarded& node) {
    // Two hosts take turns with one id, so that responses warn of a conflict.
    for (const std::string host : {"7", "8", "7", "8"}) {
      node.address = "10.99.0." + host;
      REQUIRE(node.call("admin", "POST", "/eureka/apps/orders",
                        R"({"instance": {"app": "ORDERS", "instanceId": "a", "hostName": "private", "port": {"$": 80},
                            "lastDirtyTimestamp": 4000000000000, "metadata": {"private": "1"},
                            "dataCenterInfo": {"name": "MyOwn"}, "ipAddr": "10.99.0.)" +
                            host + "\"}}")
                  .status == 204);
    }
    node.address = "192.0.2.1";
    const std::string instance = "/v1/services/orders/instances/a";
    REQUIRE(node.call("admin", "PATCH", instance + "/metadata", R"({"note": "private"})").status == 200);
    REQUIRE(node.call("admin", "PUT", instance + "/drain", R"({"reason": "private"})").status == 200);
    REQUIRE(node.call("admin", "PUT", "/v1/services/orders-private/instances/private").status == 201);
  };
  std::set<std::string> shown_to_admin;
  for (const auto& table :
       {api::eureka::EurekaApi::endpoints(), api::v1::NativeApi::endpoints(), api::ops::OperationsApi::endpoints()}) {
    for (const api::Endpoint& route : table) {
      for (const std::string token : {"", "owner", "neighbour", "operator", "java", "admin"}) {
        for (const std::string query : {"", "?lastDirtyTimestamp=1"}) {
          Guarded node;
          fill(node);
          if (!query.empty()) node.headers = {{"x-netflix-discovery-replication", "true"}};
          const Answer answer = node.call(token, route, query);
          const std::string all = answer.header_lines + answer.body;
          const bool shown = all.find("private") != std::string::npos || all.find("10.99.") != std::string::npos;
          if (shown && token == "admin")
            shown_to_admin.insert(std::string(route.path.text()) + " " + std::to_string(answer.status));
          CAPTURE(route.path.text(), route.method, token, all);
          CHECK((token == "admin" || !shown));
        }
      }
    }
  }
  for (const char* response : {"/readyz 503", "/eureka/apps/{app} 204", "/eureka/apps/{app}/{id...} 409",
                               "/v1/services/{service}/instances/{id}/status 200"}) {
    CAPTURE(response, shown_to_admin);
    CHECK(shown_to_admin.contains(response));
  }
}

TEST_CASE("a client without the role read gets its own registration back") {
  Guarded node;
  const std::string body = node.call("owner", "PUT", "/v1/services/orders/instances/b", R"({"port": 81})").body;
  for (const char* part : {R"("id":"b")", R"("address":"192.0.2.1")", R"("port":81)", R"("duration_s":90)"})
    CHECK_THAT(body, Catch::Contains(part));
}

TEST_CASE("a refusal does not show whether an instance exists") {
  Guarded node;
  const std::string while_registered = node.call("neighbour", "DELETE", "/eureka/apps/orders;x/a").body;
  REQUIRE(node.call("admin", "DELETE", "/v1/services/orders/instances/a").status == 204);
  CHECK(node.call("neighbour", "DELETE", "/eureka/apps/orders;x/a").body == while_registered);
}

TEST_CASE("a path with several meanings cannot reach the service of another") {
  Guarded node;
  REQUIRE(node.call("admin", "PUT", "/v1/services/carts;x/instances/a").status == 201);
  for (const char* path : {"/eureka/apps/carts;x/a", "/eureka/apps/orders;carts/a", "/eureka/carts/apps/%256frders/a"})
    CHECK(node.call("neighbour", "DELETE", path).status == 403);
}

TEST_CASE("rate limits count by identity and kind of request") {
  api::AccessSettings settings;
  settings.per_second = {1, 1, 1, 1};
  Guarded node(settings);
  for (const unsigned status : {200U, 200U, 429U}) CHECK(node.call("admin", "GET", "/v1/services").status == status);
  const Call browser{
      "GET",
      "/v1/watch",
      "",
      {{"Authorization", "Bearer admin"}, {"Accept", "text/event-stream"}, {"User-Agent", "Mozilla/5.0"}}};
  CHECK(send(node.apis.handler(), browser).body.ends_with("retry: 1000\n\n"));
  CHECK(node.call("reader", "GET", "/v1/services").status == 200);
  for (int i = 0; i < 5; ++i) CHECK(node.call("admin", "PUT", "/v1/services/orders/instances/a/renew").status == 204);
  node.registry.advance(std::chrono::seconds(1));
  for (const unsigned status : {200U, 429U}) CHECK(node.call("admin", "GET", "/v1/services").status == status);
}

TEST_CASE("a Eureka client above its limit gets the last encoded body") {
  api::AccessSettings settings;
  settings.per_second = {0, 0, 0, 1};
  Guarded node(settings);
  node.call("reader", "GET", "/eureka/apps");
  const std::string before = node.call("reader", "GET", "/eureka/apps").body;
  node.call("admin", "PUT", "/v1/services/carts/instances/a");
  CHECK(node.call("reader", "GET", "/eureka/apps").body == before);
  CHECK(node.call("admin", "GET", "/eureka/apps").body != before);
}

TEST_CASE("failures count by address, and by network in IPv6") {
  api::AccessSettings settings;
  settings.failures_per_minute = 1;
  Guarded node(settings);
  const std::pair<const char*, unsigned> attempts[] = {{"10.0.0.1", 401},    {"10.0.0.1", 429},
                                                       {"10.0.0.2", 401},    {"2001:db8::1", 401},
                                                       {"2001:db8::2", 429}, {"2001:db8:1::1", 401}};
  for (const auto& [address, status] : attempts) {
    node.address = address;
    CHECK(node.call("unknown", "GET", "/v1/services").status == status);
  }
}

TEST_CASE("a rate limiter keeps a limited number of keys") {
  using namespace std::chrono_literals;
  api::RateLimiter limiter;
  std::size_t allowed = 0;
  for (std::size_t i = 0; i < 2 * limiter.keys_max; ++i) allowed += limiter.allow(std::to_string(i), 1, 1s, 5s);
  CHECK(allowed == limiter.keys_max + 1);
  CHECK(limiter.size() == limiter.keys_max + 1);
  CHECK(limiter.allow("later", 1, 1s, 6s));
  CHECK(limiter.size() == 1);
}

TEST_CASE("a mounted API is counted, filtered and guarded, under its prefix and on a port of its own") {
  struct TokenInQuery final : api::Handler {
    explicit TokenInQuery(api::Access& shared) : access(shared) {}
    void handle(const api::Request& request, api::Responder& responder) override {
      api::Request own = request;
      own.token = request.target.substr(request.target.find('?') + 1);
      const auto problem = access.admit(own, api::Role::read, api::Traffic::read, api::Overload::delay);
      responder.respond(problem ? api::problem_response(*problem) : api::Response());
    }
    api::Access& access;
  };
  Guarded node;
  TokenInQuery other(node.access);
  api::Handler& own_port = node.apis.mount("other", "other", other);
  CHECK(node.call("", "GET", "/other?reader").status == 200);
  CHECK(node.call("", "GET", "/other?owner").status == 403);
  CHECK(node.call("reader", "GET", "/other?").status == 401);
  CHECK(send(own_port, Call{"GET", "/any/path?reader", {}, {}, node.address}).status == 200);
  node.headers = {{"Origin", "https://elsewhere.example"}};
  CHECK(node.call("", "PUT", "/other?admin").status == 403);
  CHECK(node.apis.counts().front() == std::pair(std::string_view("other"), api::CountedApi::Counts{0, 0, 2, 0, 3, 0}));
  const std::size_t slot = node.apis.new_slot();
  CHECK(slot >= api::first_free_slot);
  CHECK(node.apis.new_slot() > slot);
}

}  // namespace muster::test
