#pragma once

#include <cstdint>

#include "server/core/base/time.hpp"
#include "server/core/values/view.hpp"

namespace muster::core {

struct Scope;

/// The scopes that an instance belongs to, or null if it has none of that kind.
struct Scopes {
  Scope* service = nullptr;  ///< null for a copy
  Scope* subnet = nullptr;
  Scope* zone = nullptr;
  Scope* home = nullptr;  ///< only if another node is the home, or this one preserves the lease as it is isolated
  Scope* all = nullptr;
  Scope* preserving = nullptr;                  ///< the scope that preserves the lease now
  Monotonic preserved_at{0};                    ///< when `preserving` began to do so
  bool failing = false;                         ///< counted as failing
  bool home_silent = false;                     ///< counted as failing only in the scope of its silent home node
  NodeChoice node_choice = NodeChoice::sticky;  ///< from the payload
  std::uint32_t address = 0;                    ///< hash of the address of the instance
};

}  // namespace muster::core
