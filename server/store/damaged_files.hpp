#pragma once

#include <cstdint>
#include <string>
#include <vector>

// A damaged file is never deleted. It gets another name, and stays until an operator removes it.
namespace muster::store {

/// Returns `PATH.damaged`, with a number after it if that name is taken.
std::string unused_damaged_path(const std::string& path);

/// The names before that one, the oldest first.
std::vector<std::string> damaged_paths(const std::string& path);

/// The snapshots and databases that were set aside, and whose content no peer has supplied. They are ordered.
std::vector<std::string> unrecovered_files(const std::string& data_directory);

/// Notes that a peer has supplied the content, in an empty file beside it.
void mark_recovered(const std::string& path);

/// By the wall clock. 0 if the file is missing.
std::uint64_t modified_ms(const std::string& path);

/// Notes that this peer did not have the content. It has copied this node's data since, so it will look as if it had.
void mark_as_lacking(const std::string& path, std::uint64_t peer);
bool is_marked_as_lacking(const std::string& path, std::uint64_t peer);

}  // namespace muster::store
