#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "muster/error.hpp"

namespace muster::sync::zookeeper {

/// Returns the names that lead from `root` to `path`. None, if the path is not below the root.
std::vector<std::string> names_below(std::string_view root, std::string_view path);

/// The parent of a node at the top is `/`.
std::string parent_of(const std::string& path);

/// Refuses what ZooKeeper does not take as the name of one node.
Result<void> check_node_name(std::string_view name);
/// Checks each name of a path that is empty or starts with a slash.
Result<void> check_node_path(std::string_view path);

}  // namespace muster::sync::zookeeper
