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
  /// `watched` outlives the connection.
  Connection(Admin admin, const WatchedNode& watched) : admin_(std::move(admin)), watched_(&watched) {}

  Result<Admin::Response> request(const Admin::Request& request);
  /// A watch of all services, from the beginning.
  Admin::Watch watch();

 private:
  /// Returns false if that is no new node.
  bool add_watched_node();

  Admin admin_;
  const WatchedNode* watched_;
  std::string added_;
};

}  // namespace muster::sync
