#pragma once

#include <span>

#include "proto/model/check.hpp"

// Whether a check of Consul's API verifies the certificate of its target.
namespace muster::consul {

/// Whether its definition asks for TLS.
bool uses_tls(const model::Check& check);

/// Turns the wish of a check that a request has defined into the decision that is stored. Other checks stay as they
/// are. `known` are the checks that the instance has so far. Returns false if a wish to verify is ignored.
///
/// Clients repeat their registrations. So a check that is defined as before keeps its decision, unless the request
/// has `TLSSkipVerify`. And a node without a CA never turns verification off by itself.
bool decide_verification(model::Check& check, std::span<const model::Check> known, bool has_authorities);

}  // namespace muster::consul
