// Goal: a stream with `vip` has exactly the instances with that VIP address, whichever services they belong to.
// Method: a client without a socket applies the events, and its copy is compared with what was registered.
#include <catch2/catch.hpp>

#include <memory>
#include <random>
#include <set>

#include <nlohmann/json.hpp>

#include "server/api/v1/watch_cursor.hpp"
#include "tests/unit/api/v1/watcher.hpp"

namespace muster::test {
namespace {

using InstanceNames = std::set<std::string>;  // "service/id"

void register_at(Fixture& fixture, const std::string& service, const std::string& id, const std::string& vips,
                 int port = 80) {
  const Json body{{"address", "10.0.0.1"}, {"port", port}, {"vip_address", vips}, {"secure_vip_address", "tls"}};
  REQUIRE(fixture.put("/v1/services/" + service + "/instances/" + id, body.dump()).status < 300);
}

/// A stream, and the instances that its events describe.
struct StreamCopy {
  StreamCopy(Fixture& all, const std::string& query, Watcher::Headers headers = {}, InstanceNames held = {})
      : fixture(all), watcher(all, "/v1/watch?" + query, std::move(headers)), instances(std::move(held)) {
    read();
  }

  const InstanceNames& read() {
    fixture.registry.advance(std::chrono::milliseconds(20));
    const std::string text = watcher.read();
    events = Watcher::values("event", text);
    const std::vector<std::string> data = Watcher::values("data", text);
    for (std::size_t at = 0; at < events.size(); ++at) apply(events[at], Json::parse(data[at]));
    for (const std::string& id : Watcher::values("id", text)) cursor = id;
    return instances;
  }

  void apply(const std::string& event, const Json& data) {
    if (event == "synced") {
      complete = data["complete"] == true;
      if (complete)
        std::erase_if(instances,
                      [&](const std::string& name) { return !listed.contains(name.substr(0, name.find('/'))); });
      return listed.clear();
    }
    const std::string service = data["service"];
    if (event == "service") {
      listed.insert(service);
      std::erase_if(instances, [&](const std::string& name) { return name.starts_with(service + '/'); });
      for (const Json& instance : data["instances"])
        instances.insert(service + '/' + instance["id"].get<std::string>());
      return;
    }
    const std::string name = service + '/' + data["id"].get<std::string>();
    instances.erase(name);
    if (!data["instance"].is_null()) instances.insert(name);
  }

  Fixture& fixture;
  Watcher watcher;
  InstanceNames instances;
  std::set<std::string> listed;
  std::vector<std::string> events;  ///< of the last read
  std::string cursor;
  bool complete = false;  ///< in the last `synced`
};

/// Ends a stream for `vips`, and returns the headers with which the next one goes on.
Watcher::Headers end_to_resume(StreamCopy& copy, std::string vips) {
  copy.watcher.hang_up();
  for (const std::string& name : copy.instances) vips += "&service=" + name.substr(0, name.find('/'));
  return {{"Last-Event-ID", copy.cursor}, {"Muster-Resume", vips}};
}

}  // namespace

TEST_CASE("a VIP address matches each entry of both lists, in any letter case") {
  Fixture fixture;
  register_at(fixture, "orders", "a", "Shop");
  register_at(fixture, "orders", "b", "other");
  register_at(fixture, "carts", "c", "other,SHOP");
  register_at(fixture, "stock", "d", "shops");
  fixture.put("/v1/services/shop/instances/default", R"({"address":"10.0.0.1"})");
  const InstanceNames shop{"orders/a", "carts/c", "shop/default"};
  CHECK(StreamCopy(fixture, "vip=sHop").instances == shop);
  CHECK(StreamCopy(fixture, "vip=shop,none").instances == shop);
  CHECK(StreamCopy(fixture, "vip=TLS").instances.size() == 4);
  CHECK(StreamCopy(fixture, "vip=shops&service=orders").instances == InstanceNames{"orders/a", "orders/b", "stock/d"});
  CHECK(StreamCopy(fixture, "vip=none").events == std::vector<std::string>{"synced"});
}

TEST_CASE("a watcher of a VIP address gets new services and removals, and no other changes") {
  Fixture fixture;
  StreamCopy copy(fixture, "vip=shop");
  register_at(fixture, "orders", "a", "shop");
  register_at(fixture, "orders", "b", "other");
  CHECK(copy.read() == InstanceNames{"orders/a"});
  CHECK(copy.events.size() == 1);
  const std::string cursor = copy.cursor;
  register_at(fixture, "orders", "b", "other", 81);
  fixture.call("DELETE", "/v1/services/orders/instances/b");
  copy.read();
  CHECK(copy.cursor == cursor);  // it was not even served
  register_at(fixture, "orders", "a", "other");
  CHECK(copy.read().empty());
}

TEST_CASE("a watcher of VIP addresses that continues gets complete lists") {
  Fixture fixture;
  register_at(fixture, "orders", "a", "shop");
  register_at(fixture, "carts", "b", "added");
  StreamCopy before(fixture, "vip=shop");
  before.watcher.hang_up();
  register_at(fixture, "orders", "a", "other");
  Watcher after(fixture, "/v1/watch?vip=shop&vip=added&after=" + before.cursor);
  const std::string text = after.read();
  CHECK(Watcher::values("event", text) == std::vector<std::string>{"service", "synced"});
  CHECK(Json::parse(Watcher::values("data", text)[0])["service"] == "carts");
  CHECK(Json::parse(Watcher::values("data", text)[1])["complete"] == true);
}

TEST_CASE("a watcher that says what it has gets only the changes, and the lists of its new addresses") {
  Fixture fixture;
  register_at(fixture, "orders", "stays", "shop");
  register_at(fixture, "stock", "leaver", "shop");
  register_at(fixture, "carts", "b", "added");
  StreamCopy before(fixture, "vip=shop");
  const Watcher::Headers headers = end_to_resume(before, "vip=SHOP");
  register_at(fixture, "stock", "leaver", "other");
  const StreamCopy after(fixture, "vip=shop&vip=added", headers, before.instances);
  CHECK(after.events == std::vector<std::string>{"service", "change", "synced"});
  CHECK(after.instances == InstanceNames{"orders/stays", "carts/b"});
  CHECK_FALSE(after.complete);
  CHECK(StreamCopy(fixture, "vip=shop&vip=added", {headers[0]}).complete);  // the same cursor, without the header
}

TEST_CASE("a watcher gets complete lists if the node cannot be sure what it lacks") {
  Fixture fixture;
  register_at(fixture, "orders", "a", "shop");
  const std::string cursor = StreamCopy(fixture, "vip=shop").cursor;
  const auto is_complete = [&](const std::string& query, const std::string& id, const std::string& held) {
    return StreamCopy(fixture, query, {{"Last-Event-ID", id}, {"Muster-Resume", held}}).complete;
  };
  CHECK_FALSE(is_complete("vip=shop", cursor, "vip=shop&service=orders"));
  for (const char* held : {"service=orders", "vip=shop&vip=dropped", "vip=shop&service=", "vip=shop&x=y", "vip=%"})
    CHECK(is_complete("vip=shop", cursor, held));
  CHECK(is_complete("vip=shop&service=carts", cursor, "vip=shop"));
  CHECK(is_complete("vip=shop", "damaged", "vip=shop"));
  CHECK(is_complete("vip=shop", api::v1::write_cursor(fixture.registry.core().known(), true), "vip=shop"));
  fixture.settings.watch.services_max = 1;
  fixture.api.reconfigure(fixture.settings);
  CHECK(is_complete("vip=shop", cursor, "vip=shop&service=orders&service=carts"));
}

TEST_CASE("a resumed copy equals a new one, after random changes between the streams") {
  const unsigned seed = GENERATE(range(1U, 21U));
  CAPTURE(seed);
  core::Settings settings;
  settings.limits.changes = seed % 2 == 0 ? 4U : 1000U;
  Fixture fixture(settings);
  std::minstd_rand random(seed);
  const auto any = [&](std::string prefix, unsigned count) { return prefix += std::to_string(random() % count); };
  const auto change_some = [&] {
    for (auto left = random() % 8; left > 0; --left) {
      const std::string service = any("s", 5), id = any("i", 3);
      if (random() % 4 == 0)
        fixture.call("DELETE", std::string("/v1/services/").append(service).append("/instances/").append(id));
      else
        register_at(fixture, service, id, random() % 4 == 0 ? any(any("v", 6) + ",v", 6) : any("v", 6));
    }
  };
  int resumed = 0;
  for (int round = 0; round < 6; ++round) {
    std::string vips = any("vip=v", 6);
    auto copy = std::make_unique<StreamCopy>(fixture, vips);
    for (int step = 0; step < 5; ++step) {
      const Watcher::Headers headers = end_to_resume(*copy, vips);
      change_some();
      if (random() % 8 == 0) fixture.registry.advance(std::chrono::minutes(10));  // leases and tombstones end
      vips += any("&vip=v", 6);
      copy = std::make_unique<StreamCopy>(fixture, vips, headers, copy->instances);
      resumed += copy->complete ? 0 : 1;
      REQUIRE(copy->instances == StreamCopy(fixture, vips).instances);
      change_some();
      const InstanceNames expected = StreamCopy(fixture, vips).instances;
      REQUIRE(copy->read() == expected);
    }
  }
  CHECK(resumed > 0);
}

TEST_CASE("only a watcher that omits them gets instances that are not UP as removed") {
  Fixture fixture;
  register_at(fixture, "orders", "a", "shop");
  StreamCopy brief(fixture, "vip=shop", {{"Muster-Omit", "unknown, not-up"}});
  StreamCopy usual(fixture, "vip=shop");
  REQUIRE(fixture.put(instance_path, R"({"address":"10.0.0.1","vip_address":"shop","status":"DOWN"})").status < 300);
  CHECK(brief.read().empty());
  CHECK(usual.read() == InstanceNames{"orders/a"});
  REQUIRE(fixture.put(instance_path, R"({"address":"10.0.0.1","vip_address":"shop","status":"UP"})").status < 300);
  CHECK(brief.read() == InstanceNames{"orders/a"});
}

TEST_CASE("a watcher that omits idle ids gets comments, and an id with each change, twice a minute and at the end") {
  Fixture fixture;
  StreamCopy brief(fixture, "vip=shop&alive_ms=2000", {{"Muster-Omit", "idle-ids"}});
  StreamCopy usual(fixture, "vip=shop&alive_ms=2000");
  const auto ids = [&] { return Watcher::values("id", brief.watcher.read()).size(); };
  fixture.registry.advance(std::chrono::seconds(2));
  CHECK(brief.watcher.read() == ":\n\n");
  CHECK(usual.watcher.read().starts_with("id: "));
  for (int second = 0; second < 32; ++second) fixture.registry.advance(std::chrono::seconds(1));
  CHECK(ids() == 1);
  register_at(fixture, "orders", "a", "shop");
  fixture.registry.advance(std::chrono::milliseconds(20));
  CHECK(ids() == 1);
  brief.watcher.drain();
  CHECK(ids() == 1);
}

TEST_CASE("a watcher that has got only comments while other services changed gets just its next change") {
  Fixture fixture;
  register_at(fixture, "orders", "a", "shop");
  StreamCopy copy(fixture, GENERATE("vip=shop&alive_ms=2000", "service=orders&alive_ms=2000"),
                  {{"Muster-Omit", "idle-ids"}});
  for (int number = 0; number < 5; ++number) {
    register_at(fixture, "other", std::to_string(number), "other");
    fixture.registry.advance(std::chrono::seconds(2));
    CHECK(copy.watcher.read() == ":\n\n");
  }
  register_at(fixture, "orders", "b", "shop");
  CHECK(copy.read() == InstanceNames{"orders/a", "orders/b"});
  CHECK(copy.events == std::vector<std::string>{"change"});
}

TEST_CASE("a stream ends when its id is deleted, and no other stream does") {
  Fixture fixture;
  const StreamCopy first(fixture, "vip=shop"), second(fixture, "vip=shop");
  const std::string path = "/v1/watch/" + first.watcher.answer().header("Muster-Stream").value();
  for (const char* unknown : {"/v1/watch/1", "/v1/watch/-1", "/v1/watch/x"})
    CHECK(fixture.call("DELETE", unknown).status == 404);
  CHECK(fixture.call("DELETE", path).status == 204);
  CHECK(first.watcher.finished());
  CHECK(second.watcher.waits());
  CHECK(fixture.call("DELETE", path).status == 404);
}

TEST_CASE("an instance that left a VIP address is removed, even if many changes are sent before its last one") {
  Fixture fixture;
  register_at(fixture, "orders", "leaver", "shop");
  StreamCopy copy(fixture, "vip=shop");
  register_at(fixture, "orders", "leaver", "other");
  for (int i = 0; i < 600; ++i) register_at(fixture, "orders", std::to_string(i), "shop");
  register_at(fixture, "orders", "leaver", "other", 81);
  CHECK(copy.read().size() == 600);
}

TEST_CASE("a watcher of a VIP address misses nothing when more services change than the address remembers") {
  Fixture fixture;
  register_at(fixture, "orders", "leaver", "shop");
  StreamCopy copy(fixture, "vip=shop");
  register_at(fixture, "orders", "leaver", "other");
  const std::size_t services = api::WatchTopics::vip_services_max + 1;
  for (std::size_t i = 0; i < services; ++i) register_at(fixture, "s" + std::to_string(i), "a", "shop");
  CHECK(copy.read().size() == services);
  CHECK_FALSE(copy.instances.contains("orders/leaver"));
}

TEST_CASE("the copy of a slow watcher of a VIP address ends as the registry, after random changes") {
  core::Settings settings;
  settings.limits.changes = GENERATE(4U, 1000U);
  Fixture fixture(settings);
  StreamCopy copy(fixture, "vip=v0&vip=v1&service=s0");
  std::minstd_rand random(1);
  InstanceNames expected;
  for (int round = 0; round < 60; ++round) {
    if (random() % 2 == 0) copy.watcher.stop_reading();
    for (int step = 0; step < 8; ++step) {
      const std::string service = "s" + std::to_string(random() % 3), id = std::to_string(random() % 3);
      const auto vip = random() % 5;
      const std::string key = std::string(service).append("/").append(id);
      expected.erase(key);
      if (vip == 4)
        fixture.call("DELETE", std::string("/v1/services/").append(service).append("/instances/").append(id));
      else
        register_at(fixture, service, id, "v" + std::to_string(vip));
      if (vip < 2 || (vip < 4 && service == "s0")) expected.insert(key);
      if (random() % 3 == 0) copy.read();
    }
    copy.watcher.read_on();
    REQUIRE(copy.read() == expected);
  }
}

TEST_CASE("streams with different names share the encoding of a long list that keeps changing") {
  Fixture fixture;
  for (int i = 0; i < 600; ++i) register_at(fixture, "orders", std::to_string(i), "shop");
  for (int stream = 1; stream <= 3; ++stream) {
    register_at(fixture, "orders", "new" + std::to_string(stream), "shop");
    const StreamCopy copy(fixture, "service=orders&service=own" + std::to_string(stream));
    CHECK(std::ssize(copy.instances) == 600 + stream);
    CHECK(copy.events.back() == "synced");
  }
  CHECK(fixture.background.jobs == 1);
}

TEST_CASE("the names of a stream are limited, and so are all watched names without instances") {
  Fixture fixture;
  fixture.settings.watch.services_max = 2;
  fixture.settings.watch.names_max = 2;
  fixture.api.reconfigure(fixture.settings);
  register_at(fixture, "orders", "a", "shop");
  CHECK(json_of(fixture.get("/v1/watch?service=a&vip=b&vip=c"))["limit"] == "v1.watched_services");
  CHECK(json_of(fixture.get("/v1/watch?vip="))["field"] == "vip");
  Watcher first(fixture, "/v1/watch?service=a&vip=b");
  for (const char* target : {"/v1/watch?service=c", "/v1/watch?vip=c", "/v1/services/c?wait_ms=1000"})
    CHECK(json_of(fixture.get(target))["limit"] == "v1.watched_names");
  for (const char* target : {"/v1/watch?service=a", "/v1/watch?service=orders&vip=shop", "/v1/watch"})
    CHECK(Watcher(fixture, target).waits());
  first.hang_up();
  CHECK(Watcher(fixture, "/v1/watch?service=c&vip=c").waits());
}

}  // namespace muster::test
