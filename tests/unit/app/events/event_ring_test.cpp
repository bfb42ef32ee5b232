// Goal: the ring keeps the latest events, numbers them, and finds them by number and by name. Method: add changes and
// read the document.
#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include "server/app/events/event_history.hpp"

using namespace muster;
using Json = nlohmann::ordered_json;
using Numbers = std::vector<std::uint64_t>;

namespace {

constexpr core::WallMs at_ms = 1'760'000'000'123;

std::string ring_address(std::uint64_t node) {
  return "10.0.0." + std::to_string(node) + ":8761";
}

struct RingSurroundings {
  boost::asio::io_context loop;
  app::Log log{"error"};
};

/// A history without a file.
struct Ring : RingSurroundings, app::EventHistory {
  explicit Ring(std::size_t max)
      : EventHistory(loop, log, max,
                     {.self = {.node = 1, .boot = 4}, .started_ms = at_ms - 1000, .address_of = ring_address}) {}

  std::string text(const api::v1::EventQuery& query) {
    std::string out;
    find(query, [&](std::string body) { out = std::move(body); });
    return out;
  }
};

/// The end of a document with no older page, while no event was dropped.
constexpr std::string_view ring_tail =
    R"("previous":null,"kept_since":"2025-10-09T08:53:19.123Z","node":"0000000000000001","boot":4,"gaps":[],)"
    R"("partial":false})";

void add(Ring& ring, std::string id, core::Cause cause = core::Cause::registered, std::string service = "orders",
         std::string by = "10.0.0.1") {
  auto entry = std::make_shared<core::Entry>();
  entry->service = std::make_shared<const std::string>(std::move(service));
  entry->id = std::move(id);
  core::Change change;
  change.cause = cause;
  change.entry = std::move(entry);
  change.by = std::move(by);
  change.node = 2;
  if (cause == core::Cause::cancelled) change.old_status = core::Status::down;
  change.at_ms = at_ms;
  ring.add(change);
}

void add_preservation(Ring& ring, core::ScopeKind kind, std::string name, bool began = true) {
  core::PreservationChange change;
  change.preservation.kind = kind;
  change.preservation.name = std::move(name);
  change.preservation.reason = "5 of 5 are late.";
  change.began = began;
  change.node = 3;
  if (!began) change.preservation.released_by = "ops";
  ring.add(change, at_ms);
}

Json read(Ring& ring, const api::v1::EventQuery& query = {}) {
  return Json::parse(ring.text(query));
}

Json read_after(Ring& ring, std::uint64_t after, std::size_t limit = 100) {
  api::v1::EventQuery query;
  query.after = after;
  query.limit = limit;
  return read(ring, query);
}

Numbers numbers(const Json& document) {
  Numbers out;
  for (const Json& event : document["events"]) out.push_back(event["number"].get<std::uint64_t>());
  return out;
}

}  // namespace

TEST_CASE("without events the document is empty") {
  Ring ring(10);
  CHECK(ring.text({}) == R"({"events":[],"next":0,"dropped":false,)" + std::string(ring_tail));
  CHECK(read_after(ring, 0)["dropped"] == false);
}

TEST_CASE("an event shows what happened to which instance, when, and who did it") {
  Ring ring(10);
  add(ring, "a\"", core::Cause::cancelled);
  add(ring, "b", core::Cause::expired, "orders", "");
  add_preservation(ring, core::ScopeKind::subnet, "10.0.0.0/24");
  add_preservation(ring, core::ScopeKind::all, "", false);
  CHECK(ring.text({}) ==
        R"({"events":[{"number":1,"at":"2025-10-09T08:53:20.123Z","cause":"cancelled","service":"orders","id":"a\"",)"
        R"("by":"10.0.0.1","node_address":"10.0.0.2:8761","old_status":"DOWN","new_status":null,)"
        R"("address":null,"host_name":null,"changed":[]},)"
        R"({"number":2,"at":"2025-10-09T08:53:20.123Z","cause":"expired","service":"orders","id":"b",)"
        R"("by":null,"node_address":"10.0.0.2:8761","old_status":null,"new_status":null,)"
        R"("address":null,"host_name":null,"changed":[]},)"
        R"({"number":3,"at":"2025-10-09T08:53:20.123Z","cause":"preservation_began","kind":"subnet",)"
        R"("name":"10.0.0.0/24","reason":"5 of 5 are late.","by":null,"node_address":"10.0.0.3:8761"},)"
        R"({"number":4,"at":"2025-10-09T08:53:20.123Z",)"
        R"("cause":"preservation_ended","kind":"all","name":"","reason":"5 of 5 are late.",)"
        R"("by":"ops","node_address":"10.0.0.3:8761"}],"next":4,"dropped":false,)" +
            std::string(ring_tail));
}

TEST_CASE("new events overwrite the oldest ones") {
  Ring ring(3);
  const std::string long_id(500, 'x');
  for (const std::string& id : {std::string("a"), long_id, std::string("c"), std::string("d"), std::string("e")})
    add(ring, id);
  CHECK(ring.size() == 3);
  const Json document = read(ring);
  CHECK(numbers(document) == Numbers{3, 4, 5});
  CHECK(document["events"][0]["id"] == "c");
  CHECK(document["events"][2]["id"] == "e");
  CHECK(document["next"] == 5);
  for (int i = 0; i < 100; ++i) add(ring, std::to_string(i));
  CHECK(numbers(read(ring)) == Numbers{103, 104, 105});
  CHECK(read(ring)["events"][2]["id"] == "99");
}

TEST_CASE("without a number, the newest events are shown, with the oldest first") {
  Ring ring(10);
  for (const char* id : {"a", "b", "c", "d"}) add(ring, id);
  api::v1::EventQuery query;
  query.limit = 2;
  CHECK(numbers(read(ring, query)) == Numbers{3, 4});
  CHECK(read(ring, query)["next"] == 4);
}

TEST_CASE("a reader that continues from `next` misses no event and sees none twice") {
  Ring ring(10);
  for (int i = 0; i < 7; ++i) add(ring, std::to_string(i));
  Numbers seen;
  std::uint64_t after = 0;
  for (int i = 0; i < 3; ++i) {
    const Json document = read_after(ring, after, 3);
    CHECK(document["dropped"] == false);
    for (const std::uint64_t number : numbers(document)) seen.push_back(number);
    after = document["next"].get<std::uint64_t>();
  }
  CHECK(seen == Numbers{1, 2, 3, 4, 5, 6, 7});
  CHECK(after == 7);
  CHECK(numbers(read_after(ring, after)).empty());
}

TEST_CASE("if the next events of a reader were dropped, the document reports the gap") {
  Ring ring(3);
  for (int i = 0; i < 6; ++i) add(ring, std::to_string(i));  // 4, 5, 6 are kept
  const auto [after, dropped] = GENERATE(table<std::uint64_t, bool>({{0, true}, {2, true}, {3, false}, {6, false}}));
  INFO(after);
  CHECK(read_after(ring, after)["dropped"] == dropped);
}

TEST_CASE("a reader with a number of an earlier boot gets the events from the oldest on, and a report of the gap") {
  Ring ring(3);
  add(ring, "a");
  const Json document = read_after(ring, GENERATE(2u, 1'000'000u));
  CHECK(document["dropped"] == true);
  CHECK(numbers(document) == Numbers{1});
  CHECK(document["next"] == 1);
}

TEST_CASE("events are found by service and id") {
  Ring ring(10);
  add(ring, "a");                                               // 1
  add(ring, "b");                                               // 2
  add(ring, "a", core::Cause::expired, "bills");                // 3
  add_preservation(ring, core::ScopeKind::service, "orders");   // 4
  add_preservation(ring, core::ScopeKind::zone, "orders");      // 5: a zone of that name
  add(ring, "a", core::Cause::preservation_expired, "orders");  // 6
  api::v1::EventQuery query;
  query.service = "orders";
  CHECK(numbers(read(ring, query)) == Numbers{1, 2, 4, 6});
  query.id = "a";
  CHECK(numbers(read(ring, query)) == Numbers{1, 6});
  query.limit = 1;
  CHECK(numbers(read(ring, query)) == Numbers{6});
  query.after = 0;
  CHECK(numbers(read(ring, query)) == Numbers{1});
  CHECK(read(ring, query)["next"] == 1);
  query.after = 1;
  query.limit = 2;
  CHECK(read(ring, query)["next"] == 6);
  query.service.reset();
  CHECK(numbers(read(ring, query)) == Numbers{3, 6});
}

TEST_CASE("the number of kept events may change while running") {
  Ring ring(3);
  for (int i = 0; i < 5; ++i) add(ring, std::to_string(i));
  SECTION("with a lower limit, the newest stay") {
    ring.resize(2);
    CHECK(numbers(read(ring)) == Numbers{4, 5});
    add(ring, "x");
    CHECK(numbers(read(ring)) == Numbers{5, 6});
  }
  SECTION("with a higher limit, all stay") {
    ring.resize(5);
    for (int i = 0; i < 3; ++i) add(ring, "x");
    CHECK(numbers(read(ring)) == Numbers{4, 5, 6, 7, 8});
  }
  SECTION("with a limit of 0, events are only counted") {
    ring.resize(0);
    add(ring, "x");
    const Json document = read_after(ring, 5);
    CHECK(numbers(document).empty());
    CHECK(document["next"] == 6);
    CHECK(document["dropped"] == true);
    ring.resize(1);
    add(ring, "y");
    CHECK(numbers(read(ring)) == Numbers{7});
  }
}

TEST_CASE("a reader that goes back with `previous` gets each matching event once, newest first") {
  Ring ring(8);
  for (int i = 1; i <= 12; ++i) add(ring, i % 2 == 0 ? "even" : "odd");  // 5 to 12 are kept
  api::v1::EventQuery query;
  query.id = "even";
  query.limit = 2;
  query.newest_first = true;
  CHECK(numbers(read(ring, query)) == Numbers{12, 10});
  query.before = read(ring, query)["previous"].get<std::uint64_t>();
  CHECK(numbers(read(ring, query)) == Numbers{8, 6});
  CHECK(read(ring, query)["previous"].is_null());
  query.before = GENERATE(0u, 1u, 6u);
  CHECK(numbers(read(ring, query)).empty());
  query.before = 10;
  query.after = 6;
  CHECK(numbers(read(ring, query)) == Numbers{8});
  CHECK(read(ring, query)["next"] == 9);
  query.before = 3;
  CHECK(read(ring, query)["next"] == 6);
}

TEST_CASE("the events reach back to the start, until one is dropped") {
  Ring ring(2);
  add(ring, "a");
  add(ring, "b");
  CHECK(read(ring)["kept_since"] == "2025-10-09T08:53:19.123Z");
  SECTION("by a new event") {
    add(ring, "c");
  }
  SECTION("by a lower limit") {
    ring.resize(1);
  }
  CHECK(read(ring)["kept_since"] == "2025-10-09T08:53:20.123Z");
}

TEST_CASE("filters for instances leave out preservations, and the other way round") {
  Ring ring(10);
  add(ring, "a");
  add_preservation(ring, core::ScopeKind::zone, "z");
  add_preservation(ring, core::ScopeKind::home, "n", false);
  const auto found = [&](const api::Query& parameters) {
    api::v1::EventQuery query;
    REQUIRE_FALSE(api::v1::read_event_query(parameters, query));
    return numbers(read(ring, query));
  };
  CHECK(found({{"kind", "node,service"}}) == Numbers{3});
  CHECK(found({{"cause", "Registered, preservation_began"}}) == Numbers{1, 2});
  CHECK(found({{"by", "ops"}}) == Numbers{3});
  CHECK(found({{"address", "::/0"}}).empty());
  CHECK(found({{"changed", "status"}}).empty());
  CHECK(found({{"since", "2025-10-09T08:53:20.123Z"}}) == Numbers{1, 2, 3});
  CHECK(found({{"until", "2025-10-09T08:53:20.123Z"}}).empty());
}
