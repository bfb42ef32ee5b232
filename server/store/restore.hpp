#pragma once

#include <functional>
#include <string>

#include "server/store/file.hpp"

namespace muster::store {

struct Restored {
  Problem problem;
  std::string kept_in = {};  ///< the directory with the replaced files; empty if there were none
  bool created = false;      ///< the data directory did not exist
};

/// Makes a copy of `backup` the only snapshot of a data directory, which is created if necessary. Refuses a directory
/// that a node uses. Blocks on the disk.
///
/// Nothing is replaced before the copy is synced and `verify` has accepted it. Then `snapshot-*` and `checked/` move to
/// a new directory `replaced-N`, and back if a step fails. The node keeps its identity and its clock mark. New files
/// get the owner of the data directory.
Restored restore_snapshot(const std::string& backup, const std::string& directory,
                          const std::function<Problem(const std::string& path)>& verify);

/// A restore leaves this empty file, so that the node's next start can be recorded as one from a backup. The node then
/// removes it.
inline std::string restore_mark_path(const std::string& directory) {
  return directory + "/restored";
}

}  // namespace muster::store
