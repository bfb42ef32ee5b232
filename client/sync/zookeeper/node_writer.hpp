#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/sync/registry.hpp"
#include "client/sync/zookeeper/session.hpp"

namespace muster::sync::zookeeper {

/// Makes the writes, in a session that owns the copies and has no watches. The library keeps it alive, and moves it to
/// another server if needed. The first write opens it, and so does the first after it has expired. One thread uses
/// this.
class NodeWriter {
 public:
  /// The target outlives this.
  explicit NodeWriter(const Target& target) : target_(target) {}
  NodeWriter(const NodeWriter&) = delete;
  NodeWriter& operator=(const NodeWriter&) = delete;
  ~NodeWriter();

  /// Makes new parents of copies containers, which the server deletes when they have become empty.
  void use_containers() { containers_ = true; }
  Result<void> write(const std::vector<Write>& writes);
  /// Moves these ephemeral nodes to this session.
  Result<void> adopt(const std::vector<std::string>& paths);

 private:
  using Next = std::function<void()>;

  Result<void> connect();
  /// Waits for all requests, and returns their failure.
  Result<void> finish();
  std::vector<Permission> acl_of_copies() const;
  void create(const Write& write);
  void adopt_node(const std::string& path);
  void change(const Write& write);
  void add_to_list(const Write& write);
  /// Calls `next` when the node exists, whoever has made it.
  void create_lasting(const std::string& path, const std::string& value, int mode, Next next);
  void create_with_acl_of_parent(const std::string& path, const std::string& value, int mode);
  void fail(const std::string& path, int code);
  /// Unlike a failure of the session, this does not make the caller pause its other writes.
  void refuse(const std::string& path, const std::string& why);

  const Target& target_;
  std::unique_ptr<Session> session_;
  bool stalled_ = false;  // The last write found `session_` without a connection.
  bool containers_ = false;
  bool timeout_checked_ = false;
  // Of the running call of `write` or `adopt`:
  std::map<std::string, std::vector<Next>> awaited_;  // What follows each lasting node that is being made.
  std::optional<Error> failure_;
};

}  // namespace muster::sync::zookeeper
