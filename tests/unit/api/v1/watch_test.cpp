// Goal: GET /v1/watch tells each client what has changed, once and at once, and lets it continue at another node.
// Method: clients without sockets follow a registry whose clock the test moves.
#include <catch2/catch.hpp>

#include <nlohmann/json.hpp>

#include "server/api/v1/list_document.hpp"
#include "server/api/v1/watch_cursor.hpp"
#include "tests/unit/api/v1/watcher.hpp"

namespace muster::test {
namespace {

using Texts = std::vector<std::string>;
using std::chrono::milliseconds;
using std::chrono::seconds;

void register_instance(Fixture& fixture, const std::string& service, const std::string& id, int port = 80) {
  const Answer answer = fixture.put("/v1/services/" + service + "/instances/" + id,
                                    R"({"address":"10.0.0.1","port":)" + std::to_string(port) + "}");
  REQUIRE(answer.status < 300);
}

void pass(Fixture& fixture, std::chrono::microseconds time = milliseconds(20)) {
  fixture.registry.advance(time);
}

Texts events(const std::string& text) {
  return Watcher::values("event", text);
}
Json data_of(const std::string& text, std::size_t at = 0) {
  return Json::parse(Watcher::values("data", text).at(at));
}
std::string last_id(const std::string& text) {
  return Watcher::values("id", text).back();
}

struct ScheduledClient final : api::Waiter {
  ScheduledClient(api::WatchSchedule& schedule, const std::string& service, std::function<void()> when_served)
      : Waiter(schedule, {{service}, {}, false}), served(std::move(when_served)) {}
  void serve() override { served(); }
  std::function<void()> served;
};

}  // namespace

TEST_CASE("a watcher gets the list of its service, then each change") {
  Fixture fixture;
  register_instance(fixture, "orders", "a");
  Watcher watcher(fixture, "/v1/watch?service=Orders");
  CHECK(watcher.answer().status == 200);
  CHECK(watcher.answer().content_type == "text/event-stream");
  CHECK(watcher.answer().header("Cache-Control") == "no-store, no-transform");
  CHECK(watcher.answer().header("X-Accel-Buffering") == "no");
  std::string text = watcher.read();
  CHECK(events(text) == Texts{"service", "synced"});
  CHECK(data_of(text) == json_of(fixture.get("/v1/services/orders")));
  CHECK(data_of(text, 1) == Json{{"complete", true}, {"isolated", false}});
  CHECK(Watcher::values("id", text).size() == 1);
  CHECK(text.ends_with("\n\n"));

  register_instance(fixture, "orders", "b");
  pass(fixture);
  text = watcher.read();
  CHECK(events(text) == Texts{"change"});
  CHECK(data_of(text)["service"] == "orders");
  CHECK(data_of(text)["cause"] == "registered");
  CHECK(data_of(text)["instance"] == json_of(fixture.get("/v1/services/orders"))["instances"][1]);

  fixture.call("DELETE", "/v1/services/orders/instances/b");
  pass(fixture);
  text = watcher.read();
  CHECK(data_of(text)["id"] == "b");
  CHECK(data_of(text)["cause"] == "cancelled");
  CHECK(data_of(text)["instance"].is_null());

  register_instance(fixture, "carts", "c");
  pass(fixture);
  CHECK(watcher.read().empty());
}

TEST_CASE("a watcher of all services gets each of them") {
  Fixture fixture;
  register_instance(fixture, "orders", "a");
  register_instance(fixture, "carts", "b");
  Watcher watcher(fixture, "/v1/watch");
  CHECK(events(watcher.read()) == Texts{"service", "service", "synced"});
  register_instance(fixture, "stock", "c");
  pass(fixture);
  CHECK(data_of(watcher.read())["service"] == "stock");
}

TEST_CASE("a service without instances has an empty list") {
  Fixture fixture;
  Watcher watcher(fixture, "/v1/watch?service=orders");
  CHECK(data_of(watcher.read())["instances"].empty());
  register_instance(fixture, "orders", "a");
  pass(fixture);
  CHECK(data_of(watcher.read())["id"] == "a");
}

TEST_CASE("each change is sent at once, and those of one turn of the loop together") {
  Fixture fixture;
  Watcher watcher(fixture, "/v1/watch?service=orders");
  watcher.read();
  for (int port = 1; port <= 10; ++port) {
    register_instance(fixture, "orders", "a", port);
    fixture.registry.call_follower();
    CHECK(data_of(watcher.read())["instance"]["port"] == port);
  }
  register_instance(fixture, "orders", "a", 2);
  register_instance(fixture, "orders", "a", 3);
  register_instance(fixture, "orders", "b", 4);
  fixture.registry.call_follower();
  const std::string text = watcher.read();
  CHECK(events(text) == Texts{"change", "change"});
  CHECK(data_of(text)["instance"]["port"] == 3);
  CHECK(Watcher::values("id", text).size() == 1);
}

TEST_CASE("a change every 6 ms waits for a round only if serving it is costly") {
  const auto [watchers, rounds_min, rounds_max] = GENERATE(table<std::size_t, std::size_t, std::size_t>(
      {{1, 100, 100}, {5, 100, 100}, {50, 30, 33}, {100, 30, 32}, {500, 6, 7}}));
  Fixture fixture;
  api::WatchSchedule schedule(fixture.registry);
  std::size_t served = 0;
  std::list<ScheduledClient> clients;
  for (std::size_t i = 0; i < watchers; ++i) {
    clients.emplace_back(schedule, "orders", [&] {
      ++served;
      pass(fixture, std::chrono::microseconds(100));
    });
  }
  const core::Monotonic began = schedule.now();
  for (int change = 1; schedule.now() < began + milliseconds(600); ++change) {
    register_instance(fixture, "orders", "a", change);
    fixture.registry.call_follower();
    pass(fixture, milliseconds(6) - (schedule.now() - began) % milliseconds(6));
  }
  CAPTURE(watchers);
  CHECK(served >= watchers * rounds_min);
  CHECK(served <= watchers * rounds_max);
}

TEST_CASE("the watcher of a small service does not wait for the pause after a costly round") {
  Fixture fixture;
  api::WatchSchedule schedule(fixture.registry);
  std::size_t crowd_served = 0, other_served = 0;
  std::list<ScheduledClient> clients;
  clients.emplace_back(schedule, "carts", [&] { ++other_served; });
  for (int i = 0; i < 100; ++i) {
    clients.emplace_back(schedule, "orders", [&] {
      ++crowd_served;
      pass(fixture, milliseconds(1));
    });
  }
  for (int port = 1; port <= 3; ++port) {
    register_instance(fixture, "orders", "a", port);
    register_instance(fixture, "carts", "a", port);
    fixture.registry.call_follower();
  }
  CHECK(other_served == 3);
  CHECK(crowd_served == 100);
  pass(fixture, milliseconds(99));
  CHECK(crowd_served == 100);
  pass(fixture, milliseconds(1));
  CHECK(crowd_served == 200);
}

TEST_CASE("the watchers of a small service do not wait for a long round of another one") {
  Fixture fixture;
  api::WatchSchedule schedule(fixture.registry);
  std::size_t crowd_served = 0;
  std::optional<std::size_t> crowd_before_other;
  std::list<ScheduledClient> clients;
  clients.emplace_back(schedule, "carts", [&] { crowd_before_other = crowd_served; });
  for (std::size_t i = 0; i <= api::WatchSchedule::small_topic_max; ++i) {
    clients.emplace_back(schedule, "orders", [&] {
      if (++crowd_served > 1) return;
      pass(fixture, milliseconds(30));  // the round is slow
      register_instance(fixture, "carts", "a");
    });
  }
  register_instance(fixture, "orders", "a");
  fixture.registry.call_follower();
  CHECK(crowd_before_other.value_or(0) == 1);
  CHECK(crowd_served == clients.size() - 1);
}

TEST_CASE("a watcher that continues gets only what it may lack") {
  Fixture fixture;
  for (const char* id : {"a", "b", "c"}) register_instance(fixture, "orders", id);
  register_instance(fixture, "carts", "d");
  std::string cursor;
  {
    Watcher watcher(fixture, "/v1/watch?service=orders");
    cursor = last_id(watcher.read());
  }
  register_instance(fixture, "orders", "a", 81);
  fixture.call("DELETE", "/v1/services/orders/instances/b");

  Watcher watcher(fixture, "/v1/watch?service=orders", {{"Last-Event-ID", cursor}});
  std::string text = watcher.read();
  CHECK(events(text) == Texts{"change", "change", "synced"});
  CHECK(data_of(text, 0)["instance"]["port"] == 81);
  CHECK(data_of(text, 1)["instance"].is_null());
  CHECK(data_of(text, 2)["complete"] == false);

  Watcher with_new_service(fixture, "/v1/watch?service=orders&full=carts&after=" + last_id(text));
  text = with_new_service.read();
  CHECK(events(text) == Texts{"service", "synced"});
  CHECK(data_of(text)["service"] == "carts");

  Watcher with_damaged_cursor(fixture, "/v1/watch?service=orders&after=" + cursor.substr(1));
  CHECK(events(with_damaged_cursor.read()) == Texts{"service", "synced"});
}

TEST_CASE("a node that lacks what the watcher knows waits for a second, then says so") {
  Fixture fixture;
  register_instance(fixture, "orders", "a");
  model::VersionVector known = fixture.registry.node().known();
  known.raise({.node = 2, .boot = 1}, fixture.registry.node().clock() + 1);
  Watcher watcher(fixture, "/v1/watch?after=" + api::v1::write_cursor(known));
  pass(fixture, milliseconds(900));
  CHECK(watcher.read().empty());
  pass(fixture, milliseconds(200));
  const std::string text = watcher.read();
  CHECK(events(text) == Texts{"service", "synced"});
  CHECK(data_of(text, 1)["isolated"] == true);
  pass(fixture, seconds(16));  // the writes never arrive
  CHECK(data_of(watcher.read())["isolated"] == false);
}

TEST_CASE("watchers learn when their node is cut off") {
  Fixture fixture;
  Watcher watcher(fixture, "/v1/watch?service=orders");
  watcher.read();
  for (const bool isolated : {true, false}) {
    fixture.api.set_isolated(isolated);
    pass(fixture);
    const std::string text = watcher.read();
    CHECK(events(text) == Texts{"synced"});
    CHECK(data_of(text)["isolated"] == isolated);
  }
}

TEST_CASE("a silent stream has a sign of life") {
  Fixture fixture;
  Watcher watcher(fixture, "/v1/watch?service=orders&alive_ms=2000");
  watcher.read();
  pass(fixture, milliseconds(1900));
  CHECK(watcher.read().empty());
  pass(fixture, milliseconds(200));
  const std::string text = watcher.read();
  CHECK(events(text).empty());
  CHECK(api::v1::read_cursor(last_id(text)).value().known == fixture.registry.node().known());
}

TEST_CASE("a client that reads slowly gets the last state of each instance") {
  Fixture fixture;
  register_instance(fixture, "orders", "a", 1);
  Watcher watcher(fixture, "/v1/watch?service=orders");
  watcher.stop_reading();
  for (int port = 2; port < 10; ++port) {
    register_instance(fixture, "orders", "a", port);
    pass(fixture);
  }
  CHECK(fixture.api.watches().blocked == 1);
  CHECK(data_of(watcher.read(), 2)["instance"]["port"] == 2);
  watcher.read_on();
  const std::string text = watcher.read();
  CHECK(events(text) == Texts{"change"});
  CHECK(data_of(text)["instance"]["port"] == 9);
  CHECK(fixture.api.watches().blocked == 0);
}

TEST_CASE("a long list is encoded in the background, and the changes since then follow") {
  Fixture fixture;
  for (int i = 0; i < 600; ++i) register_instance(fixture, "orders", std::to_string(i));
  Watcher first(fixture, "/v1/watch?service=orders");
  pass(fixture);
  CHECK(fixture.background.jobs == 1);
  CHECK(events(first.read()) == Texts{"service", "synced"});
  register_instance(fixture, "orders", "0", 81);
  Watcher second(fixture, "/v1/watch?service=orders");
  pass(fixture);
  CHECK(fixture.background.jobs == 1);
  const std::string text = second.read();
  CHECK(events(text) == Texts{"service", "change", "synced"});
  CHECK(data_of(text, 2)["complete"] == true);
}

TEST_CASE("a watcher of all services learns after a gap which of them are gone") {
  const bool all_gone = GENERATE(false, true);
  core::Settings settings;
  settings.limits.changes = 4;
  Fixture fixture(settings);
  for (int i = 0; i < 20; ++i) register_instance(fixture, "old" + std::to_string(i), "a");
  Watcher watcher(fixture, "/v1/watch");
  watcher.read();
  for (int i = all_gone ? 0 : 1; i < 20; ++i)
    fixture.call("DELETE", "/v1/services/old" + std::to_string(i) + "/instances/a");
  pass(fixture);
  const std::string text = watcher.read();
  CHECK(events(text) == (all_gone ? Texts{"synced"} : Texts{"service", "synced"}));
  CHECK(data_of(text, all_gone ? 0 : 1)["complete"] == true);
}

TEST_CASE("a slow watcher that gets long lists after a gap learns which services are gone") {
  core::Settings settings;
  settings.limits.changes = 4;
  Fixture fixture(settings);
  register_instance(fixture, "carts", "a");
  for (int i = 0; i < 600; ++i) register_instance(fixture, "orders", std::to_string(i));
  Watcher slow(fixture, "/v1/watch");
  pass(fixture);
  slow.stop_reading();
  for (int port = 81; port < 83; ++port) {
    register_instance(fixture, "orders", "0", port);
    pass(fixture);
  }
  fixture.call("DELETE", "/v1/services/carts/instances/a");
  for (int i = 0; i < 20; ++i) register_instance(fixture, "orders", std::to_string(i), 83);
  Watcher other(fixture, "/v1/watch");
  pass(fixture);
  register_instance(fixture, "orders", "0", 84);
  slow.read();
  slow.read_on();
  pass(fixture);
  const std::string text = slow.read();
  CHECK(events(text) == Texts{"service", "change", "synced"});
  CHECK(data_of(text, 2)["complete"] == true);
}

TEST_CASE("a watcher that continues gets no long list that is older than its cursor") {
  Fixture fixture;
  for (int i = 0; i < 600; ++i) register_instance(fixture, "orders", std::to_string(i));
  register_instance(fixture, "carts", "a", 1);
  const std::string both = "/v1/watch?service=carts&service=orders";
  Watcher other(fixture, both);
  pass(fixture);
  register_instance(fixture, "carts", "a", 2);
  register_instance(fixture, "orders", "0", 2);
  const std::string cursor = api::v1::write_cursor(fixture.registry.node().known());
  Watcher watcher(fixture, both + "&full=orders&after=" + cursor);
  pass(fixture);
  CHECK(data_of(watcher.read())["instances"][0]["port"] == 2);
}

TEST_CASE("a reader that has seen more than its cursor names gets whole lists") {
  Fixture fixture;
  register_instance(fixture, "orders", "a");
  const bool knows_more = GENERATE(false, true);
  const std::string cursor = api::v1::write_cursor(fixture.registry.node().known(), knows_more);
  CHECK(api::v1::read_cursor(cursor).value().known == fixture.registry.node().known());
  Watcher watcher(fixture, "/v1/watch?service=orders&after=" + cursor);
  CHECK(events(watcher.read()) == (knows_more ? Texts{"service", "synced"} : Texts{"synced"}));
}

TEST_CASE("a node that stops sends the last cursor and a time to wait") {
  Fixture fixture;
  Watcher watcher(fixture, "/v1/watch?service=orders");
  watcher.read();
  register_instance(fixture, "orders", "a");
  watcher.drain();
  const std::string text = watcher.read();
  CHECK(events(text) == Texts{"change"});
  CHECK(api::v1::read_cursor(last_id(text)).value().known == fixture.registry.node().known());
  const int retry = std::stoi(Watcher::values("retry", text).at(0));
  CHECK((retry >= 100 && retry <= 1000));
  CHECK(watcher.finished());
  CHECK(fixture.api.watches().streams == 0);
}

TEST_CASE("a wrong parameter of a watch is named") {
  Fixture fixture;
  const auto [query, field] = GENERATE(table<std::string, std::string>({
      {"services=a", "services"},
      {"service=", "service"},
      {"full=", "full"},
      {"alive_ms=999", "alive_ms"},
      {"alive_ms=60001", "alive_ms"},
      {"alive_ms=1000x", "alive_ms"},
  }));
  INFO(query);
  const Answer answer = fixture.get("/v1/watch?" + query);
  CHECK(answer.status == 400);
  CHECK(json_of(answer)["field"] == field);
}

TEST_CASE("the number of watchers and of their services is limited") {
  Fixture fixture;
  fixture.settings.watch = {
      .watchers_max = 2, .services_max = 2, .per_identity_max = 1};  // these clients have no identity
  fixture.api.reconfigure(fixture.settings);
  CHECK(json_of(fixture.get("/v1/watch?service=a&service=b&service=c"))["limit"] == "v1.watched_services");
  Watcher first(fixture, "/v1/watch?service=a&service=b&service=A");
  Watcher second(fixture, "/v1/services/a?wait_ms=1000");
  const Answer refused = fixture.get("/v1/watch");
  CHECK(refused.status == 503);
  CHECK(refused.header("Retry-After").has_value());
  CHECK(json_of(refused)["limit"] == "v1.watchers");
  CHECK(fixture.get("/v1/services/a?wait_ms=1000").status == 503);
  const Watcher browser(fixture, "/v1/watch", {{"Accept", "text/event-stream"}, {"User-Agent", "Mozilla/5.0"}});
  CHECK(browser.answer().status == 200);
  CHECK(browser.answer().body.ends_with("\nretry: 1000\n\n"));
  second.hang_up();
  Watcher third(fixture, "/v1/watch");
  CHECK(third.answer().status == 200);
}

TEST_CASE("the parts for only a few cursors are kept") {
  Fixture fixture;
  const api::FollowedTopics all;
  api::v1::SharedByStreams shared;
  api::v1::WatchUpdates updates(fixture.registry, fixture.background, shared, all, {}, [] {});
  updates.share();
  const auto first = updates.resume({}, "first", false, 0);
  CHECK(updates.resume({}, "first", false, 0) == first);
  for (int i = 0; i < 5; ++i) updates.resume({}, std::to_string(i), false, 0);
  CHECK(updates.resume({}, "first", false, 0) != first);
}

TEST_CASE("a part that was sent is freed when other streams need many parts, or a large one") {
  using api::v1::RecentParts;
  using Load = std::pair<std::size_t, std::size_t>;
  const auto [parts, bytes] = GENERATE(Load(RecentParts::parts_max, 1), Load(1, RecentParts::bytes_max));
  Fixture fixture;
  const api::FollowedTopics all;
  api::v1::SharedByStreams shared;
  api::v1::WatchUpdates updates(fixture.registry, fixture.background, shared, all, {}, [] {});
  updates.share();
  const std::weak_ptr<const api::v1::WatchPart> sent = updates.resume({}, "cursor", false, 0);
  for (std::size_t i = 0; i < parts; ++i) {
    REQUIRE_FALSE(sent.expired());
    shared.parts.add(std::make_shared<const api::v1::WatchPart>(api::v1::WatchUpdate(), shared.changes, true,
                                                                std::nullopt, std::string(bytes, 'x')));
  }
  CHECK(sent.expired());
  CHECK(updates.resume({}, "cursor", false, 0) != nullptr);
}

TEST_CASE("parts are kept only once a second stream has joined") {
  Fixture fixture;
  const api::FollowedTopics all;
  api::v1::SharedByStreams shared;
  api::v1::WatchUpdates updates(fixture.registry, fixture.background, shared, all, {}, [] {});
  const std::weak_ptr<const api::v1::WatchPart> of_one = updates.first(false);
  CHECK(of_one.expired());
  updates.share();
  const std::weak_ptr<const api::v1::WatchPart> of_two = updates.first(false);
  REQUIRE_FALSE(of_two.expired());
  CHECK(updates.first(false) == of_two.lock());
}

TEST_CASE("a short list is kept once a second stream needs it, and a long one at once") {
  const int size = GENERATE(32, 33);
  Fixture fixture;
  for (int i = 0; i < size; ++i) register_instance(fixture, "orders", std::to_string(i), 1000 + i);
  const core::ServiceViewPtr view = fixture.registry.service("orders");
  const api::v1::Selection all = api::v1::Selector().select(*view);
  const auto first = api::v1::list_for_stream(*view, all);
  CHECK((api::v1::find_shared_list(*view, all, /*compressed=*/false) != nullptr) == (size == 33));
  const auto second = api::v1::list_for_stream(*view, all);
  CHECK(*second == *first);
  CHECK(api::v1::find_shared_list(*view, all, /*compressed=*/false) == second);
}

TEST_CASE("the event of a change is encoded once, and freed when it is old") {
  Fixture fixture;
  register_instance(fixture, "orders", "a");
  const core::EntryPtr entry = fixture.registry.node().instance({"orders", "a"}).entry;
  api::v1::ChangeEvents encoded;
  const auto first = encoded.of({.entry = entry});
  CHECK(encoded.of({.entry = entry}) == first);
  encoded.drop_old(core::Monotonic{1});
  CHECK(first.use_count() == 1);
  CHECK(*encoded.of({.entry = entry}) == *first);
}

TEST_CASE("a cursor holds ids of any length") {
  model::VersionVector known;
  known.raise({.node = 1, .boot = 1}, 1);
  known.raise({.node = UINT64_MAX, .boot = UINT64_MAX}, 2);
  CHECK(api::v1::read_cursor(api::v1::write_cursor(known)).value().known == known);
}

}  // namespace muster::test
