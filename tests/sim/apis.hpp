#pragma once

#include "server/api/eureka/client_rules.hpp"
#include "server/core/values/command.hpp"

// The rules that each API gives to the commands of its clients.
namespace muster::sim {

enum class Api { native, eureka, nacos };

constexpr core::RegistrationRules registration_rules(Api of) {
  return of == Api::eureka ? api::eureka::registration_rules : core::RegistrationRules{};
}

constexpr core::RenewalRules renewal_rules(Api of) {
  return of == Api::eureka ? api::eureka::renewal_rules : core::RenewalRules{};
}

constexpr core::OverrideKind override_kind(Api of) {
  return of == Api::native ? core::OverrideKind::drain : core::OverrideKind::status;
}

}  // namespace muster::sim
