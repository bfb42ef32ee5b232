#pragma once

#include "client/cpp/src/registry/json.hpp"
#include "client/sync/entry.hpp"

// The fields of an instance's document that a copy between two clusters keeps.
namespace muster::sync {

/// Sets the service and the details of an entry that has its host, port and metadata. An original and its copy give
/// the same result.
void read_details(const registry::Json& instance, Entry& entry);

/// Completes the entry of an original, so that the callers of each API see in its copy what they see in it.
void read_for_copy(const registry::Json& instance, Entry& entry);

}  // namespace muster::sync
