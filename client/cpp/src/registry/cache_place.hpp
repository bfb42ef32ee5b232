#pragma once

#include <string>

#include "muster/settings.hpp"

namespace muster::registry {

/// Where a client keeps its lists. "The default folder" in client/CONTRACT.md has the rules.
struct CachePlace {
  std::string folder;  ///< Empty if lists stay in memory.
  std::string suffix;  ///< What the names of the client's files have before their extension.
  bool is_default = false;
};

/// The settings must be complete.
CachePlace cache_place(const Settings& settings);

/// Returns false if there is no such file, too.
bool belongs_to_this_user(const std::string& path);

}  // namespace muster::registry
