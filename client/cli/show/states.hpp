#pragma once

#include <cstdint>
#include <string>

#include "client/cli/session.hpp"

// Each instance is in exactly one state. The console has the same ones: see server/console/parts/states.js.
namespace muster::cli {

struct StateCounts {
  std::int64_t up = 0;
  std::int64_t late = 0;
  std::int64_t not_responding = 0;
  std::int64_t preserved = 0;
  std::int64_t down = 0;
  std::int64_t unknown = 0;
  std::int64_t starting = 0;
  std::int64_t drained = 0;
  std::int64_t out_of_service = 0;
  std::int64_t idle_reserves = 0;

  std::int64_t total() const;
  /// `4 up, 1 down`.
  std::string text() const;
};

/// Reads an object such as `own_states`.
StateCounts state_counts_in(const Document& states);

/// The counts of the API overlap: a crashed instance is DOWN, unreachable and late. Where they leave the states open,
/// this asks the node. `scope` selects the instances that `counts` is about.
StateCounts count_states(Session& session, const Document& counts, const Admin::Query& scope = {});

/// The states of the service's own instances. `service` is its row.
StateCounts count_own_states(Session& session, const Document& service);

/// Whether callers get the instance although its check times out, or its host is silent.
bool does_not_respond(const Document& instance);

/// The status, and the state if that says more: `DOWN`, `UP (late)`, `OUT_OF_SERVICE (drained)`.
std::string status_with_state(const Document& instance);

}  // namespace muster::cli
