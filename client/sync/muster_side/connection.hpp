#pragma once

#include <mutex>
#include <string>
#include <utility>

#include "muster/admin.hpp"

namespace muster::sync {

/// The node that the watch has reached last. Any thread may use it.
class WatchedNode {
 public:
  void set(const std::string& url) {
    const std::lock_guard lock(mutex_);
    url_ = url;
  }
  std::string url() const {
    const std::lock_guard lock(mutex_);
    return url_;
  }

 private:
  mutable std::mutex mutex_;
  std::string url_;
};

/// An `Admin` that also fails over to the watched node. An `Admin` learns the nodes of the cluster only while it sends
/// requests, so one that was idle would be lost when the configured nodes die.
class Connection {
 public:
  /// Which nodes of the cluster it may use.
  enum class Nodes { all, configured };

  /// Sends nothing. `watched` outlives the connection.
  static Result<Connection> create(const Settings& settings, const WatchedNode& watched, Nodes nodes = Nodes::all);

  Result<Admin::Response> request(const Admin::Request& request);
  /// A watch of all services, from the beginning.
  Admin::Watch watch();

 private:
  Connection(Admin admin, Settings settings, const WatchedNode& watched, Nodes nodes)
      : admin_(std::move(admin)), settings_(std::move(settings)), watched_(&watched), nodes_(nodes) {}

  /// Returns false if that is no new node.
  bool add_watched_node();

  Admin admin_;
  Settings settings_;
  const WatchedNode* watched_;
  Nodes nodes_;
  std::string added_;
};

}  // namespace muster::sync
