#include <catch2/catch.hpp>

#include <string>
#include <vector>

#include "server/core/health/check_tallies.hpp"
#include "server/core/values/checked_record.hpp"
#include "tests/sim/cluster/program.hpp"

// Goal: a named check changes its state after as many results as its definition says, an interval apart.
// Method: simulated nodes check one instance every 10 s. The test decides the results.
namespace muster::sim {
namespace {

ClusterOptions allowing_named_checks(std::size_t machines) {
  ClusterOptions options{.seed = 1, .machines = machines, .settings = {}, .wire = {}, .snapshot_period = 5s};
  options.settings.checks.allow = {*model::parse_ip_network("10.0.0.0/8")};
  return options;
}

struct NamedCheck : Programs {
  NamedCheck(std::size_t machines, const model::CheckOptions& options) : Programs(0, allowing_named_checks(machines)) {
    for (std::size_t i = 0; i < machines; ++i)
      cluster.machine(i).check_by([this](const core::CheckTarget&) { return ++runs, result; });
    model::Instance instance;
    instance.host_name = instance.address = "10.0.1.1";
    instance.checks = {{.kind = model::CheckKind::http, .id = "a", .options = options}};
    cluster.machine(0).ask(core::Register{.key = key("0"), .payload = model::pack(instance)});
    cluster.run_for(500ms);
    REQUIRE(all_show("0", model::Status::up));  // the first result needs no others
    for (runs = 0; runs == 0;) cluster.run_for(100ms);
    cluster.run_for(6s);
  }

  /// Takes one result for each interval: passed, busy, failed or silent. Returns what follows: up, warning or down.
  std::string play(std::string_view results) {
    std::string out;
    for (const char letter : results) {
      result = {letter == 'f'   ? model::CheckOutcome::refused
                : letter == 's' ? model::CheckOutcome::timed_out
                                : model::CheckOutcome::passed};
      result.warned = letter == 'b' ? 1 : 0;
      cluster.run_for(10s);
      const model::Check check = core::checks_of(cluster.node(0).instance(key("0")).entry->record).front();
      out += all_show("0", model::Status::down) ? 'd' : check.state == model::CheckState::warning ? 'w' : 'u';
    }
    return out;
  }

  model::CheckResult result{model::CheckOutcome::passed};
  unsigned runs = 0;
};

}  // namespace

TEST_CASE("named checks: without thresholds, each result counts at once") {
  CHECK(NamedCheck(GENERATE(1U, 3U), {}).play("fpbpfbp") == "duwudwu");
}

TEST_CASE("named checks: only results in a row reach a threshold") {
  NamedCheck check(GENERATE(1U, 3U), {.passes_to_recover = 3, .failures_to_fail = 3});
  CHECK(check.play("ffpfffppfppp") == "uuuuuddddddu");
}

TEST_CASE("named checks: failures warn before they hide the instance, and silence does neither to the only one") {
  NamedCheck check(GENERATE(1U, 3U), {.failures_to_warn = 2, .failures_to_fail = 4});
  CHECK(check.play("ffpffffp") == "uwuuwwdu");
  CHECK(check.play("sssssssp") == "uuuuuuuu");
}

TEST_CASE("named checks: each of several keeps its own interval") {
  model::Instance instance;
  const std::vector<model::Check> checks{
      {.kind = model::CheckKind::tcp, .interval_s = 60, .id = "a"},
      {.kind = model::CheckKind::tcp, .interval_s = 4, .id = "b"},
      {.kind = model::CheckKind::tcp, .interval_s = 2, .id = "c", .options = {.interval_ms = 1500}}};
  instance.checks = checks;
  const core::CheckTarget target = core::check_target_of(*model::pack(instance));
  core::CheckTallies tallies;
  std::vector<unsigned> runs(checks.size());
  std::vector<model::CheckState> states(checks.size());
  for (core::Monotonic clock{0}; clock < 120s; clock += core::until_next_turn(target, clock)) {
    const unsigned skipped = tallies.begin_round(target, clock, /*is_silent=*/false);
    for (std::size_t i = 0; i < runs.size(); ++i) runs[i] += ~skipped >> i & 1U;
    const model::CheckResult refused{.outcome = model::CheckOutcome::refused, .failed = 1};
    tallies.count(target, {(skipped & 1U) == 0 ? refused : model::CheckResult{model::CheckOutcome::passed}}, states);
    CHECK(states.front() == model::CheckState::failing);  // the passes of the others do not speak for it
  }
  CHECK(runs == std::vector<unsigned>{2, 30, 80});
}

}  // namespace muster::sim
