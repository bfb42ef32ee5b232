#include "client/sync/etcd/layouts.hpp"

#include <utility>

namespace muster::sync::etcd {
namespace {

std::string root_of_path(const std::string& path) {
  if (path.empty()) return {};
  const std::string root = path + "/";
  return root.substr(root.starts_with("/./") ? 3 : 0);
}

}  // namespace

PrefixLayout::PrefixLayout(const std::string& path) : root_(root_of_path(path)) {}

bool PrefixLayout::follows(const std::string& key) const {
  const auto slash = key.find('/', root_.size());
  return key.starts_with(root_) && slash != std::string::npos && slash > root_.size();
}

Result<std::optional<Entry>> PrefixLayout::read(const std::string& key, const std::string& value) const {
  if (!follows(key)) return std::optional<Entry>();
  const auto slash = key.find('/', root_.size());
  Entry entry{.service = key.substr(root_.size(), slash - root_.size()), .id = key.substr(slash + 1)};
  entry.origin = origin_of_id(entry.id);
  if (auto done = read_value(value, entry); !done) return done.error();
  return std::optional(std::move(entry));
}

Result<std::vector<Record>> PrefixLayout::write(const Entry& copy) const {
  return std::vector<Record>{{.key = root_ + copy.service + "/" + copy.id, .value = value_of(copy)}};
}

}  // namespace muster::sync::etcd
