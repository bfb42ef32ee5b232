#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "client/cpp/src/registry/json.hpp"
#include "muster/error.hpp"

namespace muster::registry {

/// Cache files, as docs/client-contract.md describes them. These functions wait for the disk.

inline constexpr std::string_view nodes_file = "nodes.jsonl";

/// Returns the name of the file for a service, whose name must be in lower case.
std::string cache_name(std::string_view service);

/// Returns what the files of a client with these configured nodes have before their extension. `more` is hashed too.
std::string cluster_suffix(std::vector<std::string> nodes, std::string_view more = "");

/// Returns the name with the suffix before its extension.
std::string with_suffix(const std::string& name, const std::string& suffix);

/// Returns the files that have this name, with the suffix of any cluster or none. The last modified comes first.
std::vector<std::string> files_of_all_clusters(const std::string& folder, const std::string& name);

/// Returns the content of a file. `document` is one line of JSON.
Result<std::string> packed(std::string_view kind, std::string_view document);

/// Returns the document of a file. Returns an error unless the file is complete and of this kind.
Result<std::shared_ptr<const Json>> unpacked(std::string_view text, std::string_view kind);

/// Returns the document of a file, or null if there is no file.
Result<std::shared_ptr<const Json>> read_cache_file(const std::string& path, std::string_view kind);

/// Replaces a file. After a crash there is either the old one or the new one.
Result<void> write_cache_file(const std::string& folder, const std::string& name, std::string_view kind,
                              std::string_view document, const std::string& suffix = "");

/// Removes old files that no client needs: unfinished writes of killed processes, and unused lists.
void clean_cache(const std::string& folder);

}  // namespace muster::registry
