#pragma once

#include <cstddef>
#include <optional>
#include <string>

// Files with tokens, certificates and keys, as people and their tools deliver them.
namespace muster::cli {

/// Reads a file, pipe or inherited socket. It stops soon after `bytes_max`. After a failure, `errno` has the cause.
std::optional<std::string> content_of(const std::string& path, std::size_t bytes_max);

/// Returns the path. For a pipe or a terminal, which can be read only once, returns that of a copy in memory. Make the
/// first call for a path before a program or a thread starts.
std::string rereadable_path(const std::string& path);

/// Says why the file has no PEM block of this kind, such as `is UTF-16; save it as UTF-8`. Empty if it has one, or
/// cannot be read.
std::string fault_of_pem(const std::string& path, const std::string& kind);

}  // namespace muster::cli
