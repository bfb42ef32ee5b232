// Goal: the table in the manual is the rule that the nodes apply.
// Method: each row has the situations that it stands for. Their verdicts must spell its cells.
#include "server/core/health/verdict.hpp"

#include <fstream>
#include <set>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

namespace muster::core {
namespace {

struct VerdictRow {
  std::vector<Monitor> monitors;
  std::vector<Observations> seen;
  std::vector<FailOpen> services = {FailOpen::no, FailOpen::too_many_fail, FailOpen::none_serves, FailOpen::always};
};

std::vector<VerdictRow> verdict_rows() {
  using enum Condition;
  using enum FailOpen;
  const std::vector lease{Monitor::lease}, check{Monitor::check}, both{Monitor::lease, Monitor::check};
  const Observations silent{.condition = missing, .port = Port::silent},
      refused{.condition = missing, .port = Port::refused};
  const auto earlier = [](Observations seen) {
    seen.was_found_dead = true;
    return seen;
  };
  const auto followed = [](Observations seen, Succession succession = Succession::hides) {
    seen.succession = succession;
    return seen;
  };
  return {
      {lease,
       {{.condition = failed},
        followed({.condition = failed}),
        {.finding = Finding::refused},
        {.finding = Finding::departed}}},
      {lease,
       {followed(earlier(silent)), followed({.condition = late, .port = Port::open}),
        followed({.condition = expired})}},
      {check, {followed({.condition = failed})}},
      {check, {{.condition = failed}, followed({.condition = failed}, Succession::warns)}},
      {check, {{.condition = pending}}},
      {{Monitor::lease, Monitor::check, Monitor::none},
       {{.condition = on_time, .finding = Finding::silent}, {.condition = late, .finding = Finding::silent}}},
      {both,
       {{.condition = on_time}, followed({.condition = on_time}), followed({.condition = on_time}, Succession::warns)}},
      {{Monitor::none}, {{.condition = on_time}}},
      {{Monitor::unknown_check}, {{.condition = on_time}}},
      {both, {{.condition = late}, {.condition = late, .port = Port::silent}}},
      {lease, {{.condition = expired, .port = Port::open}}},
      {lease, {{.condition = expired}}},
      {both, {silent, earlier(silent), earlier(refused)}, {always}},
      {both, {earlier(silent)}, {none_serves}},
      {both, {earlier(silent), earlier(refused)}, {no, too_many_fail}},
      {both, {silent, refused}, {too_many_fail, none_serves}},
      {both, {silent, refused}, {no}},
  };
}

/// All cells but the first, which describes the situation in words.
std::string cells_of(const VerdictRow& row) {
  std::set<std::string> with_lease, with_check, gets_calls;
  for (const Monitor monitor : row.monitors) {
    for (Observations seen : row.seen) {
      seen.monitor = monitor;
      for (const FailOpen service : row.services) {
        const Verdict verdict = verdict_on(seen, {service, Majority::responds});
        (monitor == Monitor::lease ? with_lease : with_check)
            .insert(std::string("`").append(to_string(verdict.evidence)) + '`');
        gets_calls.insert(verdict.hidden ? "no" : "yes");
      }
    }
  }
  std::string line = "|";
  for (const auto& cell : {with_lease, with_check, gets_calls}) {
    for (const std::string& word : cell) line.append(" ").append(word);
    line += " |";
  }
  return line;
}

TEST_CASE("verdict: the rows of the manual") {
  std::ifstream manual(MUSTER_EVIDENCE_PAGE);
  std::string line;
  while (std::getline(manual, line) && !line.starts_with("|---")) {
  }
  for (const VerdictRow& row : verdict_rows()) {
    REQUIRE(std::getline(manual, line));
    INFO(line);
    CHECK(line.substr(line.find('|', 1)) == cells_of(row));
  }
  CHECK_FALSE(std::getline(manual, line));
}

TEST_CASE("verdict: a successor changes nothing for a check that times out") {
  Observations seen{
      .monitor = Monitor::check, .condition = GENERATE(Condition::late, Condition::missing), .port = Port::silent};
  const FailOpen service = GENERATE(FailOpen::no, FailOpen::none_serves);
  const Verdict without = verdict_on(seen, {service, Majority::responds});
  seen.succession = Succession::hides;
  CHECK(verdict_on(seen, {service, Majority::responds}) == without);
}

TEST_CASE("verdict: an instance that a refusal hid does not return when none serves") {
  CHECK(verdict_on({.condition = Condition::missing, .port = Port::refused, .was_found_dead = true},
                   {FailOpen::none_serves})
            .hidden);
}

TEST_CASE("verdict: a finding hides only if the census allows it") {
  const auto hides = [](const Observations& seen, const Surroundings& around) {
    return verdict_on(seen, around).hidden;
  };
  CHECK_FALSE(hides({.finding = Finding::refused}, {.may_be_firewalled = true}));
  CHECK(hides({.finding = Finding::refused, .misses_heartbeat = true}, {.may_be_firewalled = true}));
  CHECK_FALSE(hides({.finding = Finding::departed}, {.is_short = true}));
  CHECK_FALSE(hides({.finding = Finding::silent}, {.majority = Majority::unknown}));
  CHECK(hides({.finding = Finding::still_silent}, {.majority = Majority::unknown}));
  CHECK_FALSE(hides({.finding = Finding::still_silent}, {.majority = Majority::fails}));
  CHECK_FALSE(hides({.condition = Condition::missing, .finding = Finding::silent},
                    {FailOpen::too_many_fail, Majority::responds}));
}

}  // namespace
}  // namespace muster::core
