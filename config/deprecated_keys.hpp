#pragma once

#include <span>

#include "config/keys.hpp"

namespace muster::config {

/// The name that a key had in an earlier release. It still works, in the file and as a variable.
struct DeprecatedKey {
  Key key;  ///< the same as `replacement`, except for the name
  const Key* replacement = nullptr;
};

std::span<const DeprecatedKey> deprecated_keys();

}  // namespace muster::config
