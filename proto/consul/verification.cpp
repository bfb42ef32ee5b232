#include "proto/consul/verification.hpp"

#include <utility>

namespace muster::consul {

bool uses_tls(const model::Check& check) {
  return check.kind == model::CheckKind::https || (check.kind == model::CheckKind::grpc && check.tls) ||
         check.options.transport == model::CheckOptions::Transport::tls;
}

bool decide_verification(model::Check& check, bool has_authorities) {
  using Wish = model::Check::VerificationWish;
  const Wish wish = std::exchange(check.verification_wish, Wish::no_request);
  if (wish == Wish::no_request) return true;
  check.options.verifies = has_authorities && wish != Wish::skip;
  if (!check.options.verifies) check.options.verified_name.clear();
  return has_authorities || wish != Wish::verify || !uses_tls(check);
}

}  // namespace muster::consul
