// Goal: a refusal is kept until its cure or for an hour, and no flood hides another caller. Method: the test reports
// refusals and registrations, and sets the time.
#include "server/app/registry/refused_registrations.hpp"

#include <catch2/catch.hpp>

#include "server/app/status/refusal_report.hpp"

namespace muster::app {
namespace {

using namespace std::chrono_literals;

struct Refusals : RefusedRegistrations {
  void refuse(const std::string& address, const core::Key& key, core::Monotonic now = {}) {
    note({.address = address}, key, {"checks.allow", "it is not allowed"}, now);
  }
};

TEST_CASE("a refusal ends an hour after its last repetition, which is no news for the peers") {
  Refusals refusals;
  refusals.refuse("10.0.0.1", {"orders", "o1"});
  const std::uint64_t revision = refusals.revision();
  refusals.refuse("10.0.0.1", {"orders", "o1"}, 30min);
  refusals.forget_old(90min - 1ms);
  CHECK(refusals.revision() == revision);
  REQUIRE(refusals.size() == 1);
  CHECK(refusals.list(31min).front().age_ms == 31LL * 60'000);
  refusals.forget_old(90min);
  CHECK(refusals.empty());
  CHECK(refusals.revision() > revision);
}

TEST_CASE("only the refused instance ends a refusal, or its caller if its names are unknown") {
  Refusals refusals;
  const std::string long_id(RefusedRegistrations::text_bytes_max + 1, 'i');
  refusals.refuse("10.0.0.1", {"orders", long_id});
  refusals.refuse("10.0.0.2", {"orders", ""});
  refusals.refuse("10.0.0.3", {});
  refusals.accepted({"orders", "other"}, "10.0.0.1");
  refusals.accepted({"other", long_id}, "10.0.0.2");
  CHECK(refusals.size() == 3);
  refusals.accepted({"orders", long_id}, "10.0.0.9");
  CHECK(refusals.size() == 2);
  refusals.accepted({"orders", "any"}, "10.0.0.2");
  CHECK(refusals.size() == 1);
  refusals.accepted({"any", "any"}, "10.0.0.3");
  CHECK(refusals.empty());
}

TEST_CASE("a flood of refusals pushes out only its own, and its fault fits into a notice") {
  Refusals refusals;
  refusals.refuse("10.0.0.1", {"orders", "o1"});
  for (int number = 1; number <= 1000; ++number)
    refusals.refuse("10.0.0.2", {"flood", std::to_string(number) + std::string(1000, '\n')}, number * 1ms);
  const auto kept = refusals.list(1s);
  REQUIRE(kept.size() == peer::refusals_max);
  CHECK(kept.front().id.starts_with("1000"));
  CHECK(kept.back().service == "orders");
  const auto faults = refusal_faults(kept);
  REQUIRE(faults.size() == 1);
  CHECK_THAT(faults.front().detail, Catch::Contains("\"orders\"") && Catch::Contains("and 196 more") &&
                                        Catch::EndsWith("of its own.") && !Catch::Contains("\n"));
  CHECK(faults.front().detail.size() <= peer::notice_text_bytes_max);
}

TEST_CASE("an outcome that no setting has caused is no refusal") {
  Refusals refusals;
  for (const core::Outcome& outcome :
       {core::Outcome{.result = core::Result::cancelled}, core::refused_check(core::CheckRefusal::not_saved, {})})
    refusals.note({.address = "10.0.0.1"}, {"orders", "o1"}, outcome, {});
  CHECK(refusals.empty());
}

}  // namespace
}  // namespace muster::app
