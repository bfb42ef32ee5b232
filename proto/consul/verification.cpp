#include "proto/consul/verification.hpp"

#include <algorithm>
#include <utility>

namespace muster::consul {
namespace {

using Verification = model::CheckOptions::Verification;
using VerificationWish = model::Check::VerificationWish;

/// Without its results, and without the decision.
model::Check bare_definition(model::Check check) {
  check.state = {};
  check.note.clear();
  check.starts_passed = false;
  check.options.verification = Verification::off;
  check.options.verified_name.clear();
  return check;
}

Verification verification_for(VerificationWish wish, Verification before, bool is_repeated, bool has_authorities) {
  if (wish == VerificationWish::skip)
    return has_authorities || before != Verification::off ? Verification::declined : Verification::off;
  if (before == Verification::on) return before;
  const bool stays_off = wish == VerificationWish::unsaid && is_repeated && before == Verification::off;
  return has_authorities && !stays_off ? Verification::on : Verification::off;
}

}  // namespace

bool uses_tls(const model::Check& check) {
  return check.kind == model::CheckKind::https || (check.kind == model::CheckKind::grpc && check.tls) ||
         check.options.transport == model::CheckOptions::Transport::tls;
}

bool decide_verification(model::Check& check, std::span<const model::Check> known, bool has_authorities) {
  const VerificationWish wish = std::exchange(check.verification_wish, VerificationWish::no_request);
  if (wish == VerificationWish::no_request) return true;
  const auto earlier = std::ranges::find(known, check.id, &model::Check::id);
  const bool is_new = earlier == known.end();
  model::CheckOptions& options = check.options;
  options.verification =
      verification_for(wish, is_new ? Verification::off : earlier->options.verification,
                       !is_new && bare_definition(*earlier) == bare_definition(check), has_authorities);
  if (!options.verifies()) options.verified_name.clear();
  return options.verifies() || wish != VerificationWish::verify || !uses_tls(check);
}

}  // namespace muster::consul
