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
  std::vector<Proof> proofs;
  std::vector<Observations> seen;
  std::vector<FailOpen> services = {FailOpen::no, FailOpen::too_many_fail, FailOpen::none_serves, FailOpen::always};
};

std::vector<VerdictRow> verdict_rows() {
  using enum Sign;
  using enum FailOpen;
  const std::vector lease{Proof::lease}, check{Proof::check}, both{Proof::lease, Proof::check};
  const Observations silent{.sign = missing, .port = Port::silent}, refused{.sign = missing, .port = Port::refused};
  const auto earlier = [](Observations seen) {
    seen.was_found_dead = true;
    return seen;
  };
  const auto followed = [](Observations seen, Suspicion suspicion = Suspicion::hides) {
    seen.suspicion = suspicion;
    return seen;
  };
  return {
      {lease, {{.sign = failed}, followed({.sign = failed})}},
      {lease, {followed(earlier(silent)), followed({.sign = late, .port = Port::open}), followed({.sign = expired})}},
      {check, {followed({.sign = failed})}},
      {check, {{.sign = failed}, followed({.sign = failed}, Suspicion::warns)}},
      {check, {{.sign = pending}}},
      {both, {{.sign = on_time, .is_on_silent_host = true}, {.sign = late, .is_on_silent_host = true}}},
      {both, {{.sign = on_time}, followed({.sign = on_time}), followed({.sign = on_time}, Suspicion::warns)}},
      {{Proof::none}, {{.sign = on_time}}},
      {{Proof::unknown_check}, {{.sign = on_time}}},
      {both, {{.sign = late}, {.sign = late, .port = Port::silent}}},
      {lease, {{.sign = expired, .port = Port::open}}},
      {lease, {{.sign = expired}}},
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
  for (const Proof proof : row.proofs) {
    for (Observations seen : row.seen) {
      seen.proof = proof;
      for (const FailOpen service : row.services) {
        const Verdict verdict = verdict_on(seen, service);
        (proof == Proof::lease ? with_lease : with_check)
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

TEST_CASE("verdict: a suspicion changes nothing for a check that times out") {
  Observations seen{.proof = Proof::check, .sign = GENERATE(Sign::late, Sign::missing), .port = Port::silent};
  const FailOpen service = GENERATE(FailOpen::no, FailOpen::none_serves);
  const Verdict without = verdict_on(seen, service);
  seen.suspicion = Suspicion::hides;
  CHECK(verdict_on(seen, service) == without);
}

TEST_CASE("verdict: an instance that a refusal hid does not return when none serves") {
  CHECK(
      verdict_on({.sign = Sign::missing, .port = Port::refused, .was_found_dead = true}, FailOpen::none_serves).hidden);
}

}  // namespace
}  // namespace muster::core
