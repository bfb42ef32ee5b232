#pragma once

#include <optional>
#include <string>

#include "server/store/file.hpp"

/// The file `checked/started-empty` says that the snapshots of a data directory may lack the data of its cluster. It is
/// in `checked/` because every way to restore a backup replaces that directory. The functions block on the disk.
namespace muster::store {

struct EmptyMark {
  bool has_evidence = false;  ///< the cluster is known not to be new
  bool never_ready = false;   ///< the node has not responded to /readyz with 200 since it started empty

  bool operator==(const EmptyMark&) const = default;
};

/// Returns none if there is no mark. One that cannot be read or understood has evidence, so that damage ends no wait.
std::optional<EmptyMark> read_empty_mark(const std::string& data_directory);

/// Replaces the mark durably, or removes it.
Problem write_empty_mark(const std::string& data_directory, const std::optional<EmptyMark>& mark);

}  // namespace muster::store
