#pragma once

#include "server/core/values/command.hpp"

// The habits of Eureka's clients and servers, as rules for the core.
namespace muster::api::eureka {

inline constexpr core::RegistrationRules registration_rules{
    .prefers_default_terms = true, .always_dated = true, .registers_after_cancel = true, .replaces_patches = true};
inline constexpr core::RenewalRules renewal_rules{.needs_known_status = true};

}  // namespace muster::api::eureka
