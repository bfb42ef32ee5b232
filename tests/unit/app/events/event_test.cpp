// Goal: stored events keep their meaning across releases. Method: encode events as other releases do, and list them.
#include <catch2/catch.hpp>
#include <nlohmann/json.hpp>

#include "server/app/events/events_document.hpp"
#include "server/core/encoding/failure_reason.hpp"

using namespace muster;

namespace {

/// Null if the query does not find the event.
nlohmann::json listed_from_block(app::Event event, const api::v1::EventQuery& query = {}) {
  event.number = 1;
  std::string block(app::encoded_size(event), '\0');
  app::encode_event(event, block.data());
  app::EventSearch search(query, 1);
  search.offer_block(block);
  return nlohmann::json::parse(app::events_document(search, {}, {}, {}))["events"][0];
}

}  // namespace

TEST_CASE("causes keep the numbers that 0.5.0 has stored") {
  std::string names;
  std::size_t index = 0;
  for (const auto& row : api::v1::event_causes) {
    CHECK(row.number == index++);
    names.append(row.name).append(" ");
  }
  CHECK(names.starts_with(
      "registered changed drained undrained cancelled expired preservation_expired preservation_released conflict "
      "unreachable reachable_again preservation_began preservation_ended check_failing check_passing node_joined "
      "node_left node_unreachable node_relayed node_back node_started "));
}

TEST_CASE("each cause of the core has a row with its name") {
  for (std::uint8_t value = 0; value < 255; ++value) {
    const core::Cause cause{value};
    // to_string() calls every value "changed" that the enum lacks.
    if (cause != core::Cause::changed && core::to_string(cause) == "changed") continue;
    CHECK(api::v1::event_cause(app::cause_number(cause)).name == core::to_string(cause));
  }
}

TEST_CASE("an event with an unknown cause is listed for those who may read it") {
  const app::Event of_instance{.cause = 64, .other_ms = 5, .name = "shop", .id = "a"};
  const app::Event of_other{.cause = 64, .name = "shop"};
  CHECK(listed_from_block(of_instance)["cause"] == "unknown");
  CHECK(listed_from_block(of_instance)["id"] == "a");
  CHECK_FALSE(listed_from_block(of_instance).contains("until"));
  CHECK(listed_from_block(of_other)["name"] == "shop");

  api::v1::EventQuery query;
  query.readable = api::ServiceFilter(std::vector<std::string>{"shop"});
  CHECK(listed_from_block(of_instance, query).is_object());
  CHECK(listed_from_block(of_other, query).is_null());
  query.readable = api::ServiceFilter(std::vector<std::string>{"pay"});
  CHECK(listed_from_block(of_instance, query).is_null());
  query.readable = {};
  query.causes.add(app::cause_number("registered"));
  CHECK(listed_from_block(of_instance, query).is_null());
}

TEST_CASE("versions are stored where 0.5.0 does not look") {
  app::Event event{.name = "shop", .id = "a", .version = "3.2.0", .previous_version = "3.1.0"};
  const std::size_t plain_size = app::encoded_size(event);
  CHECK(plain_size == 80 + 5 + 10);
  if (GENERATE(false, true)) {
    event.changed.add(api::v1::Aspect::weight);
    event.old_weight = "1";
    event.new_weight = "20";
    CHECK(listed_from_block(event)["old_weight"] == "1");
    CHECK(listed_from_block(event)["new_weight"] == "20");
  }
  CHECK(listed_from_block(event)["version"] == "3.2.0");
  CHECK(listed_from_block(event)["previous_version"] == "3.1.0");
  event.version = event.previous_version = "";
  CHECK_FALSE(listed_from_block(event).contains("version"));
}

TEST_CASE("the reasons of failures keep the wording of 0.5.0") {
  CHECK(core::reason_of_crash("h:1", false, "n") == "h:1 refuses connections from n");
  CHECK(core::reason_of_crash("h:1", true, "n") == "h:1 refused a connection, and then could not be reached from n");
  CHECK(core::reason_of_failed_check(model::CheckKind::tcp, true, "n", {model::CheckOutcome::refused}) ==
        "its tcp check failed at n: connection refused");
  CHECK(core::reason_of_failed_check(model::CheckKind::tcp, false, "n", {model::CheckOutcome::timed_out}) ==
        "a check failed at n: timed out");
}

TEST_CASE("events that 0.5.0 has stored get their fields") {
  using app::cause_number;
  const auto finding = [](std::uint8_t cause, std::string_view reason) {
    return listed_from_block({.cause = cause, .reason = reason}).value("finding", "none");
  };
  CHECK(finding(cause_number("unreachable"), "h:1 refuses connections from n") == "crashed");
  CHECK(finding(cause_number("unreachable"), "h:1 refused a connection, and then could not be reached from n") ==
        "crashed");
  CHECK(finding(cause_number("unreachable"), "a check failed at n: connection refused") == "check_refused");
  CHECK(finding(cause_number("unreachable"), "a check failed at n: timed out") == "none");
  CHECK(finding(cause_number("cancelled"), "h:1 refuses connections from n") == "none");
  CHECK(finding(cause_number("changed"), "it still does not respond") == "no_response");
  CHECK(finding(cause_number("expired"), "it left earlier") == "cause_unknown");
  CHECK(finding(cause_number("expired"), "") == "none");
  CHECK(finding(cause_number("node_back"), "it has restarted") == "restarted");
  CHECK(finding(cause_number("node_back"), "it is connected again") == "none");
  CHECK(finding(cause_number("node_started"), "it has started from a backup, which undid all later changes") ==
        "restored");
  CHECK_FALSE(
      listed_from_block({.cause = cause_number("changed"), .other_ms = 0, .reason = "disk"}).contains("finding"));
  CHECK(listed_from_block({.cause = cause_number("cancelled"), .by = "ci (exit 3)"})["remark"] == "exit 3");
  CHECK(listed_from_block({.by = "via java"})["forwarded"] == true);
}
