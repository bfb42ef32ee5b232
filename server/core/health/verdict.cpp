#include "server/core/health/verdict.hpp"

#include "server/core/base/guesses.hpp"

namespace muster::core {
namespace {

bool is_spared(const Observations& seen, FailOpen service) {
  if (!seen.was_found_dead) return service != FailOpen::no;
  return service == FailOpen::always || (service == FailOpen::none_serves && seen.port == Port::silent);
}

Verdict verdict_on_proof(const Observations& seen, FailOpen service) {
  using enum Evidence;
  const bool leased = seen.proof == Proof::lease;
  if (seen.sign == Sign::failed && leased) return {crashed, true};
  if (seen.suspicion == Suspicion::hides && seen.sign >= (leased ? Sign::late : Sign::failed))
    return {leased ? succeeded : check_succeeded, true};
  switch (seen.sign) {
    case Sign::failed:
      return {check_failed, true};
    case Sign::pending:
      return {check_pending, true};
    case Sign::missing:
      if (is_spared(seen, service) && applies(Guess::fails_open)) return {leased ? service_short : check_short, false};
      return {leased ? port_closed : check_silent, true};
    case Sign::expired:
      return {seen.port == Port::open ? port_open : not_probed, false};
    case Sign::late:
      return {leased ? late : check_late, false};
    case Sign::on_time:
      break;
  }
  if (seen.proof == Proof::none) return {not_checked, false};
  if (seen.proof == Proof::unknown_check) return {check_unknown, false};
  if (leased) return {renewed, false};
  return {seen.suspicion == Suspicion::none ? check_passed : check_suspected, false};
}

}  // namespace

Verdict verdict_on(const Observations& seen, FailOpen service) {
  const Verdict verdict = verdict_on_proof(seen, service);
  return seen.is_on_silent_host && !verdict.hidden ? Verdict{Evidence::host_silent, true} : verdict;
}

}  // namespace muster::core
