#pragma once

#include <string>
#include <vector>

#include "config/load.hpp"

namespace muster::config {

/// A setting that changed. The values are for display: see shown().
struct Change {
  const Key* key = nullptr;
  Value before;
  Value after;
};

/// The result of reading the configuration again.
struct Reloaded {
  Loaded effective;             ///< the settings to use now; keys that need a restart keep their old value and source
  std::vector<Change> applied;  ///< take effect at once
  std::vector<Change> needs_restart;  ///< take effect only after a restart
};

Reloaded reload(const Loaded& running, const Loaded& read);

/// A full disk or a failed copy leaves an empty file. Returns a problem in place of `read` if its file is empty, and
/// the running settings come from one that was not.
std::variant<Loaded, Problems> unless_emptied(const Loaded& running, std::variant<Loaded, Problems> read);

}  // namespace muster::config
