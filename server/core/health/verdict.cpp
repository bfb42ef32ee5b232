#include "server/core/health/verdict.hpp"

#include "server/core/base/guesses.hpp"

namespace muster::core {
namespace {

bool has_crashed(const Observations& seen, const Surroundings& around) {
  if (seen.condition == Condition::failed) return true;
  if (seen.finding == Finding::departed) return !around.is_short && applies(Guess::departure);
  if (seen.finding != Finding::refused) return false;
  return (!around.may_be_firewalled || seen.misses_heartbeat) && applies(Guess::refusal);
}

bool is_spared(const Observations& seen, FailOpen service) {
  if (service == FailOpen::no || service == FailOpen::always) return service == FailOpen::always;
  // Its home node would have reported a crash, but no longer exists.
  if (seen.port == Port::refused && seen.misses_heartbeat && applies(Guess::refusal_without_home)) return false;
  return !seen.was_found_dead || (service == FailOpen::none_serves && seen.port == Port::silent);
}

/// The verdict of the lease or the check.
Verdict verdict_on_condition(const Observations& seen, FailOpen service) {
  using enum Evidence;
  const bool leased = seen.monitor == Monitor::lease, unchecked = seen.monitor == Monitor::none;
  if (seen.succession == Succession::hides && seen.condition >= (leased ? Condition::late : Condition::failed))
    return {leased ? succeeded : check_succeeded, true};
  switch (seen.condition) {
    case Condition::failed:
      return {unchecked ? host_silent : check_failed, true};
    case Condition::pending:
      return {check_pending, true};
    case Condition::missing:
      if (is_spared(seen, service) && applies(Guess::fails_open)) return {leased ? service_short : check_short, false};
      return {leased ? port_closed : unchecked ? host_silent : check_silent, true};
    case Condition::expired:
      return {seen.port == Port::open ? port_open : not_probed, false};
    case Condition::late:
      return {leased ? late : check_late, false};
    case Condition::on_time:
      break;
  }
  if (unchecked) return {not_checked, false};
  if (seen.monitor == Monitor::unknown_check) return {check_unknown, false};
  if (leased) return {renewed, false};
  return {seen.succession == Succession::none ? check_passed : check_suspected, false};
}

/// Once its service has failed open for an instance, silence does not begin to hide it.
bool is_on_silent_host(const Observations& seen, Majority majority) {
  if (seen.finding == Finding::still_silent) return majority != Majority::fails;
  return seen.finding == Finding::silent && majority == Majority::responds && seen.condition != Condition::missing &&
         applies(Guess::silent_host);
}

}  // namespace

Verdict verdict_on(const Observations& seen, const Surroundings& around) {
  if (seen.monitor == Monitor::lease && has_crashed(seen, around)) return {Evidence::crashed, true};
  const Verdict verdict = verdict_on_condition(seen, around.fail_open);
  return !verdict.hidden && is_on_silent_host(seen, around.majority) ? Verdict{Evidence::host_silent, true} : verdict;
}

}  // namespace muster::core
