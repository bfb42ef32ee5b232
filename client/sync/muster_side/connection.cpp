#include "client/sync/muster_side/connection.hpp"

#include <algorithm>

#include "client/cpp/src/registry/complete_settings.hpp"

namespace muster::sync {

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
  auto settings = registry::complete({});
  if (!settings || std::find(settings->nodes.begin(), settings->nodes.end(), url) != settings->nodes.end())
    return false;
  settings->nodes.push_back(url);
  auto admin = Admin::create({.nodes = settings->nodes});
  if (!admin) return false;
  admin_ = *std::move(admin);
  return true;
}

}  // namespace muster::sync
