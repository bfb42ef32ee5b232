#pragma once

#include "proto/model/check.hpp"

// Whether a check of Consul's API verifies the certificate of its target.
namespace muster::consul {

/// Whether its definition asks for TLS.
bool uses_tls(const model::Check& check);

/// Turns the wish of a check that a request has defined into the decision that is stored. Other checks stay as they
/// are. Returns false if a wish to verify is ignored.
bool decide_verification(model::Check& check, bool has_authorities);

}  // namespace muster::consul
