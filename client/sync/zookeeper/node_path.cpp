#include "client/sync/zookeeper/node_path.hpp"

#include <algorithm>

#include "proto/model/utf8.hpp"

namespace muster::sync::zookeeper {
namespace {

// The server checks UTF-16 units, so it also refuses all characters that need two.
bool is_allowed_in_name(char32_t code) {
  return code >= 0x20 && code != '/' && (code < 0x7f || code > 0x9f) && (code < 0xd800 || code > 0xf8ff) &&
         code < 0xfff0;
}

}  // namespace

std::vector<std::string> names_below(std::string_view root, std::string_view path) {
  std::vector<std::string> names;
  if (!path.starts_with(root)) return names;
  path.remove_prefix(root.size());
  while (path.starts_with('/')) {
    const auto end = std::min(path.find('/', 1), path.size());
    names.emplace_back(path.substr(1, end - 1));
    path.remove_prefix(end);
  }
  return names;
}

std::string parent_of(const std::string& path) {
  return path.substr(0, std::max<std::size_t>(path.rfind('/'), 1));
}

Result<void> check_node_name(std::string_view name) {
  bool allowed = !name.empty() && name != "." && name != "..";
  for (auto rest = name; allowed && !rest.empty();) {
    const auto character = model::decode_utf8(rest);
    allowed = character.length > 0 && is_allowed_in_name(character.code);
    rest.remove_prefix(character.length);
  }
  if (allowed) return {};
  return Error(ErrorKind::invalid, "ZooKeeper allows no node with the name '" + std::string(name) + "'");
}

Result<void> check_node_path(std::string_view path) {
  for (const auto& name : names_below("", path)) {
    if (auto checked = check_node_name(name); !checked) return checked;
  }
  return {};
}

}  // namespace muster::sync::zookeeper
