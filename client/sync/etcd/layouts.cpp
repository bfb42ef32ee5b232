#include "client/sync/etcd/layouts.hpp"

#include <utility>

#include "client/sync/etcd/foreign_records.hpp"

namespace muster::sync::etcd {
namespace {

std::string root_of_path(const std::string& path) {
  if (path.empty()) return {};
  const std::string root = path + "/";
  return root.substr(root.starts_with("/./") ? 3 : 0);
}

/// The reverse of `root_of_path`, as advice.
std::string path_advice(const std::string& root) {
  if (root.empty()) return "give the URL no path, and use --service";
  if (root == "/") return "end the URL with /.%2F, and use --service";
  return std::string("end the URL with ") + (root.starts_with('/') ? "" : "/./") + root.substr(0, root.size() - 1);
}

/// Returns where the id begins in a key, at `from` or later. It is the last part, unless an earlier one cannot be the
/// name of a service: the scheme of a URL, HOST:PORT, a number or an IPv4 address.
std::size_t start_of_id(std::string_view key, std::size_t from) {
  for (;;) {
    const auto slash = key.find('/', from);
    if (slash == std::string_view::npos || slash + 1 == key.size()) return from;
    const std::string_view part = key.substr(from, slash - from);
    Entry address;
    if (part.ends_with(':') || read_address(part, address) ||
        part.find_first_not_of("0123456789.") == std::string::npos)
      return from;
    from = slash + 1;
  }
}

/// For an instance whose id begins at `id`, which is not where the path has ids.
Error wrong_depth(const std::string& key, std::size_t id, const char* where) {
  const std::string folder = key.substr(0, id - 1);
  const std::size_t service = folder.rfind('/') + 1;
  return {ErrorKind::invalid, std::string("the key is ") + where + " PATH/SERVICE/ID; if its service is " +
                                  folder.substr(service) + ", " + path_advice(folder.substr(0, service))};
}

}  // namespace

PrefixLayout::PrefixLayout(const std::string& path) : root_(root_of_path(path)) {}

bool PrefixLayout::follows(const std::string& key) const {
  const auto slash = key.find('/', root_.size());
  if (!key.starts_with(root_) || key.size() == root_.size()) return false;
  return slash == std::string::npos ? root_.size() > 1 : slash > root_.size();
}

std::vector<std::string> PrefixLayout::services_at(const std::string& key) const {
  const auto slash = key.find('/', root_.size());
  if (!follows(key) || slash == std::string::npos) return {};
  return {key.substr(root_.size(), slash - root_.size())};
}

Result<std::optional<Entry>> PrefixLayout::read(const std::string& key, const std::string& value) const {
  if (!follows(key)) return std::optional<Entry>();
  Entry entry;
  const auto done = read_value(value, entry);
  const auto slash = key.find('/', root_.size());
  // The first slash may also be that of an id such as grpc://HOST:PORT.
  if (slash == std::string::npos || (root_.size() > 1 && key.compare(slash - 1, 3, "://") == 0)) {
    const bool is_instance = done || (done.error().problem.empty() && names_an_address(key.substr(root_.size())));
    if (!is_instance) return std::optional<Entry>();
    Error error = wrong_depth(key, root_.size(), "shorter than");
    error.problem = above_services;
    return error;
  }
  if (!done) return done.error();
  if (const auto id = start_of_id(key, slash + 1); id != slash + 1) return wrong_depth(key, id, "deeper than");
  entry.service = key.substr(root_.size(), slash - root_.size());
  entry.id = key.substr(slash + 1);
  entry.origin = origin_of_id(entry.id);
  return std::optional(std::move(entry));
}

std::optional<Obstacle> PrefixLayout::obstacle(const std::string& key, const std::string& value) const {
  const std::vector<std::string> services = services_at(key);
  if (services.empty()) return std::nullopt;
  Entry entry;
  if (const auto done = read_value(value, entry); done || done.error().problem == withdrawn) return std::nullopt;
  const std::string id = key.substr(root_.size() + services.front().size() + 1);
  if (!origin_of_id(id).empty() || !(names_an_address(id) || describes_an_instance(value))) return std::nullopt;
  return Obstacle{services.front(), "the service has instances in another layout, whose callers would misread a copy",
                  /*may_be_stray=*/true};
}

Result<std::vector<Record>> PrefixLayout::write(const Entry& copy) const {
  return std::vector<Record>{{.key = root_ + copy.service + "/" + copy.id, .value = value_of(copy)}};
}

}  // namespace muster::sync::etcd
