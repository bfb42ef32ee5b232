#include "client/sync/muster_side/connection.hpp"

#include <algorithm>

namespace muster::sync {

Result<Connection> Connection::create(const Settings& settings, const WatchedNode& watched, Nodes nodes) {
  auto admin = Admin::create(settings);
  if (!admin) return admin.error();
  if (nodes == Nodes::configured) admin->use_only_configured_nodes();
  return Connection(*std::move(admin), settings, watched, nodes);
}

Result<Admin::Response> Connection::request(const Admin::Request& request) {
  auto response = admin_.request(request);
  if (response || response.error().kind != ErrorKind::unavailable || !add_watched_node()) return response;
  return admin_.request(request);
}

Admin::Watch Connection::watch() {
  add_watched_node();
  return admin_.watch();
}

bool Connection::add_watched_node() {
  const std::string url = watched_->url();
  if (std::exchange(added_, url) == url) return false;
  if (nodes_ == Nodes::configured || std::ranges::count(settings_.nodes, url) != 0) return false;
  Settings settings = settings_;
  settings.nodes.push_back(url);
  auto admin = Admin::create(std::move(settings));
  if (!admin) return false;
  admin_ = *std::move(admin);
  return true;
}

}  // namespace muster::sync
