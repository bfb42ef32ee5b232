#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "client/sync/registry.hpp"
#include "client/sync/zookeeper/session.hpp"

namespace muster::sync::zookeeper {

/// Reads and watches the nodes of a layout over one connection to one server. It is used once, by one thread.
///
/// Its session owns no nodes, and ends with the connection. After a reconnect, the library would send all watches in
/// one packet, which a server refuses above 1 MB: a large tree would never be connected again.
///
/// It also answers `NodeWriter::ask_owners` of other processes, since the main thread may be waiting for muster.
class Reader {
 public:
  /// `own_session` is the one that owns this process's copies. The arguments outlive the reader.
  Reader(const Target& target, const Layout& layout, Observer& observer, const std::atomic<std::int64_t>& own_session)
      : target_(target), layout_(layout), observer_(observer), own_session_(own_session) {}

  /// Tells the observer all nodes, and then their changes, until it is stopped or fails. Returns why it failed.
  std::string follow(const std::string& address, const std::stop_token& stop);

 private:
  void on_event(int event, int state, const std::string& path);
  void fetch(const std::string& path);
  void list(const std::string& path);
  void on_absent(const std::string& path);
  void on_error(const std::string& path, int code);
  void report(const std::string& path, std::optional<std::string> value);
  bool is_root(const std::string& path) const;

  const Target& target_;
  const Layout& layout_;
  Observer& observer_;
  const std::atomic<std::int64_t>& own_session_;
  std::unique_ptr<Session> session_;
  std::set<std::string> known_;   // Each of these nodes has a watch or an open request, or is denied.
  std::set<std::string> denied_;  // An ACL forbids to read or watch them, so they are tried again and again.
  std::optional<std::map<std::string, std::string>> first_{std::in_place};  // Until the first read is complete.
  std::vector<std::pair<int, std::string>> postponed_;                      // The events during the first read.
  std::string failure_;
};

}  // namespace muster::sync::zookeeper
