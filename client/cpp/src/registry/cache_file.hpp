#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "client/cpp/src/registry/json.hpp"
#include "muster/error.hpp"

namespace muster::registry {

/// Cache files, as docs/client-contract.md describes them. These functions wait for the disk.

inline constexpr std::string_view nodes_file = "nodes.jsonl";

/// Returns the name of the file for a service, whose name must be in lower case.
std::string cache_name(std::string_view service);

/// Returns the content of a file. `document` is one line of JSON.
Result<std::string> packed(std::string_view kind, std::string_view document);

/// Returns the document of a file. Returns an error unless the file is complete and of this kind.
Result<std::shared_ptr<const Json>> unpacked(std::string_view text, std::string_view kind);

/// Returns the document of a file, or null if there is no file.
Result<std::shared_ptr<const Json>> read_cache_file(const std::string& path, std::string_view kind);

/// Replaces a file. After a crash there is either the old one or the new one.
Result<void> write_cache_file(const std::string& folder, const std::string& name, std::string_view kind,
                              std::string_view document);

/// Removes old files that no client needs: unfinished writes of killed processes, and unused lists.
void clean_cache(const std::string& folder);

}  // namespace muster::registry
