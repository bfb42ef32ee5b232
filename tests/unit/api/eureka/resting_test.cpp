// Goal: Eureka's callers do not call an instance with the weight 0 while its service has others, and their
// hash codes stay right. Method: instances as the APIs store them, and each kind of read after each change.
#include <catch2/catch.hpp>

#include <random>

#include "tests/unit/api/eureka/list_keeper.hpp"

namespace muster::test {

TEST_CASE("an instance with the weight 0 is out of service while another one is UP and has weight") {
  EurekaServer server;
  const auto add = [&](const std::string& id, model::Metadata metadata) {
    model::Instance instance;
    instance.native = true;
    instance.address = instance.host_name = "10.0.0.5";
    instance.vip_address = "orders";
    instance.metadata = std::move(metadata);
    server.registry.run(core::Register{{"orders", id}, model::pack(instance)});
  };
  const auto shows = [&](bool rests, const std::string& hash) {
    const auto read = [&](const std::string& path) { return server.send("GET", "/eureka/" + path, json_accept).body; };
    for (const char* path : {"apps", "apps/delta", "apps/ORDERS", "apps/ORDERS/a", "vips/orders"})
      CHECK((read(path).find(R"("status":"OUT_OF_SERVICE")") != std::string::npos) == rests);
    for (const char* path : {"apps", "apps/delta", "vips/orders"})
      CHECK_THAT(read(path), Catch::Contains('"' + hash + '"'));
    CHECK(server.registry.node().instance({"orders", "a"}).entry->visible == core::Status::up);
  };
  add("a", GENERATE(model::Metadata{{"weight", "0"}}, model::Metadata{{"nacos-name", "o"}, {"nacos-weight", "0.0"}}));
  shows(false, "UP_1_");
  add("b", {{"weight", "0"}});
  shows(false, "UP_2_");
  add("b", {});
  shows(true, "OUT_OF_SERVICE_1_UP_1_");
  CHECK_THAT(server.send("GET", "/eureka/apps/ORDERS/a", json_accept).body, Catch::Contains(R"(tatus":"UNKNOWN")"));
  server.registry.run(core::PatchMetadata{{"orders", "a"}, {{"weight", "100"}}});
  shows(false, "UP_2_");
  server.registry.run(core::PatchMetadata{{"orders", "a"}, {{"weight", "0"}}});
  shows(true, "OUT_OF_SERVICE_1_UP_1_");
  server.registry.run(core::SetStatus{{"orders", "b"}, core::Status::down});
  shows(false, "DOWN_1_UP_1_");
}

TEST_CASE("an instance with the weight 0 keeps the calls to a VIP address that no other has") {
  EurekaServer server;
  const auto add = [&](const std::string& id, const std::string& vips, const std::string& weight) {
    model::Instance instance;
    instance.native = true;
    instance.address = instance.host_name = "10.0.0.5";
    instance.vip_address = vips;
    instance.metadata = {{"weight", weight}};
    server.registry.run(core::Register{{"orders", id}, model::pack(instance)});
  };
  const auto rests = [&] {
    return server.send("GET", "/eureka/vips/admin", json_accept).body.contains(R"("status":"OUT_OF_SERVICE")");
  };
  add("a", "admin", "0");
  add("b", "orders", "1");
  CHECK_FALSE(rests());
  add("c", "orders,ADMIN", "1");
  CHECK(rests());
}

TEST_CASE("deltas alone keep a reader right while instances begin and cease to rest") {
  core::Settings settings = NodeRegistry::default_settings();
  settings.change_retention = std::chrono::seconds(2);
  EurekaServer server({}, settings);
  ListKeeper reader("curl");  // it gets no repairs
  std::mt19937 random(GENERATE(1U, 2U));
  for (int turn = 0; turn < 200; ++turn) {
    const auto number = random() % 6;
    const core::Key key{"s" + std::to_string(number % 2), "i" + std::to_string(number)};
    model::Instance instance;
    instance.native = true;
    instance.address = instance.host_name = "10.0.0.5";
    instance.metadata = {{"nacos-name", key.service}, {"nacos-weight", random() % 2 == 0 ? "0.0" : "2.0"}};
    server.registry.run(random() % 3 == 0 ? core::Command(core::Cancel{key})
                                          : core::Register{key, model::pack(instance)});
    server.registry.advance(std::chrono::seconds(1));
    reader.fetch(server, "delta");
    ListKeeper fresh("curl");
    fresh.fetch(server, "");
    REQUIRE(reader.statuses == fresh.statuses);
    REQUIRE(reader.hash() == reader.last.hash);
  }
}

}  // namespace muster::test
