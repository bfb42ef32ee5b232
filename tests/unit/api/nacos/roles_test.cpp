// Goal: tokens and roles hold for Nacos clients. Method: each request with each kind of token.
#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include "tests/unit/api/nacos/fixture.hpp"

namespace muster::test::nacos {

using namespace std::chrono_literals;

TEST_CASE("login returns the token, and succeeds without access control") {
  Node node;
  const std::string method = GENERATE("GET", "POST");
  const std::string path = GENERATE("/v1/auth/users/login", "/v3/auth/user/login");
  CHECK(node.http(method, path + "?username=nacos&password=nacos").status == 200);
  node.set_tokens({{"reader", "read"}});
  CHECK(Json::parse(node.http(method, path + "?username=any", "password=reader").body) ==
        Json{{"accessToken", "reader"}, {"tokenTtl", 18'000}, {"globalAdmin", false}, {"username", "any"}});
  CHECK(node.http(method, path + "?username=reader&password=wrong").status == 403);
  CHECK(node.http(method, path + "?username=reader").status == 403);
}

TEST_CASE("login accepts an old password while anonymous clients may register, and grants no more than they have") {
  Node node;
  node.set_tokens({{"reader", "read"}});
  const std::string login = "/v1/auth/users/login?username=nacos&password=old";
  api::AccessSettings settings;
  settings.anonymous.add("read");
  node.access.reconfigure(settings);
  CHECK(node.http("POST", login).status == 403);
  settings.anonymous.add("register:ord*");
  node.access.reconfigure(settings);
  CHECK(Json::parse(node.http("POST", login).body)["accessToken"] == "old");
  const std::string registration = "/v1/ns/instance?ip=10.0.0.5&port=80&accessToken=old&serviceName=";
  CHECK(node.http("POST", registration + "orders").status == 200);
  CHECK(node.http("POST", registration + "carts").status == 403);
  settings.require_certificate = true;
  node.access.reconfigure(settings);
  CHECK(node.http("POST", login).status == 403);
}

TEST_CASE("each request needs its role") {
  Node node;
  node.set_tokens({{"reader", "read"}, {"owner", "register:ord*"}, {"other", "register:carts"}});
  const std::string token = GENERATE("", "wrong", "reader", "owner", "other");
  const std::string parameter = GENERATE("accessToken=", "username=any&password=");
  CAPTURE(token);
  const auto status = [&](const std::string& method, const std::string& path) {
    return node.http(method, "/v1/ns" + path + "?serviceName=orders&ip=10.0.0.5&port=80&" + parameter + token).status;
  };
  node.http("POST", "/v1/ns/instance?serviceName=orders&ip=10.0.0.5&port=80&accessToken=owner");
  for (const char* path : {"/instance", "/instance/list", "/service/list"})
    CHECK(status("GET", path) == (token == "reader" ? 200 : 403));
  CHECK(status("PUT", "/instance/beat") == (token == "owner" ? 200 : 403));
  for (const char* method : {"POST", "PUT", "DELETE"})
    CHECK(status(method, "/instance") == (token == "owner" ? 200 : 403));
  Client client(node);
  client.token = token;
  const Json request{{"serviceName", "orders"}, {"type", "batchRegisterInstance"}};
  for (const char* type : {"ServiceQueryRequest", "SubscribeServiceRequest", "ServiceListRequest"})
    CHECK(client.call(type, request)["errorCode"] == (token == "reader" ? 0 : 403));
  for (const Json& response :
       {client.add("orders"), client.remove("orders"), client.call("BatchInstanceRequest", request)})
    CHECK(response["errorCode"] == (token == "owner" ? 0 : 403));
}

TEST_CASE("matching by parts keeps a star within one part of a name that has three") {
  const auto allows = [](const std::string& pattern, const char* service) {
    api::Roles roles;
    roles.add("register:" + pattern);
    return roles.allow(api::Role::register_, service);
  };
  for (const char* pattern : {"*", "**", "shop-dev@@*", "*@@*@@*-api", "shop-*@@g@@*", "shop-dev@@G@@pay-api"})
    CHECK(allows(pattern, "shop-dev@@g@@pay-api"));
  for (const char* pattern :
       {"shop-*", "*-api", "*pay*", "shop-dev", "shop-dev@@", "*@@pay-api", "shop-dev@@g*", "dev@@*"})
    CHECK_FALSE(allows(pattern, "shop-dev@@g@@pay-api"));
  CHECK_FALSE(allows("dev@@*", "dev"));
  for (const char* other : {"shop-a@@b", "shop-a@@@b", "shop-a@@b@@c@@d"}) CHECK(allows("shop-*", other));
}

TEST_CASE("a comma in a name does not claim the VIP address of another service") {
  Node node;
  node.set_tokens({{"owner", "register:ord*"}, {"other", "register:carts"}});
  Client client(node);
  client.token = "owner";
  CHECK(client.add("orders,carts")["errorCode"] == 403);
}

TEST_CASE("a revoked token ends the connections that use it") {
  Node node;
  node.set_tokens({{"reader", "read"}, {"owner", "register:*"}, {"kept", "read register:*"}});
  Client reader(node), owner(node), kept(node);
  reader.token = "reader", owner.token = "owner", kept.token = "kept";
  reader.subscribe("orders"), owner.add("orders"), kept.subscribe("orders"), kept.add("carts");
  kept.token.clear();
  kept.stay(1s);
  node.set_tokens({{"kept", "read register:*"}});
  for (Client* client : {&reader, &owner, &kept}) client->server().on_access_changed();
  CHECK(reader.closed);
  CHECK(owner.closed);
  CHECK_FALSE(kept.closed);
}

TEST_CASE("connections that show no token are limited") {
  Node node;
  node.set_tokens({{"reader", "read"}});
  std::vector<std::unique_ptr<Client>> clients;
  while (clients.size() < api::nacos::GrpcService::strangers_max + 3) clients.push_back(std::make_unique<Client>(node));
  clients.back()->token = "reader";
  clients.back()->subscribe("orders");
  for (int round = 0; round < 5; ++round) {
    node.registry.advance(15s);
    for (const auto& client : clients) client->server().on_message(Client::stream, {});
  }
  CHECK(std::ranges::count_if(clients, [](const auto& client) { return client->closed; }) == 2);
  CHECK_FALSE(clients.back()->closed);
}

TEST_CASE("an operator may update and remove an instance, but not register one") {
  Node node;
  Client(node).add("orders");
  node.set_tokens({{"admin", "operate"}});
  const std::string form = "serviceName=orders&ip=10.0.0.5&port=80&enabled=false&accessToken=admin";
  CHECK(node.http("POST", "/v1/ns/instance", form).status == 403);
  CHECK(node.http("PUT", "/v1/ns/instance", form).status == 200);
  CHECK(node.entry("orders")->visible == core::Status::out_of_service);
  CHECK(node.http("DELETE", "/v1/ns/instance", form).status == 200);
}

TEST_CASE("a new rule for certificates ends a connection that has registered without one") {
  Node node;
  Client client(node);
  client.add("orders");
  api::AccessSettings settings;
  settings.require_certificate = true;
  node.access.reconfigure(settings);
  client.server().on_access_changed();
  CHECK(client.closed);
}

}  // namespace muster::test::nacos
