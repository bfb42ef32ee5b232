#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/cli/session.hpp"

namespace muster::cli {

/// The instances of one service, kept current by a stream. Those that a whole list lacks stay for their lease duration
/// if the node may have lost its data.
class WatchedService {
 public:
  WatchedService(Session& session, const std::string& service);

  /// Waits at most this long for news. Returns objects with `service`, `id`, `cause` and `instance`, which is null
  /// after a removal. The cause is `listed` or `unlisted` if the node sent a whole list. Throws a Failure if a node
  /// refuses.
  std::vector<Document> changes(std::chrono::milliseconds limit);

  /// Whether a node has sent everything, and the stream has not been lost since.
  bool synced() const { return synced_; }
  /// Why no node sends a stream now.
  const std::optional<Error>& outage() const { return outage_; }
  std::vector<Document> instances() const;
  std::int64_t up(bool counts_reserves) const;
  /// Whether an instance that is no reserve has been listed since the watch began.
  bool has_seen_own() const { return has_seen_own_; }

 private:
  void apply(const Admin::Event& event);
  void replace_all(const std::vector<Document>& instances);
  void remove_unlisted(bool doubtful);
  void replace(const std::string& id, const Document& instance, const Document& cause);

  Session& session_;
  Admin::Watch watch_;
  std::map<std::string, Document> instances_;
  std::set<std::string> unlisted_;                                          ///< Until the next `synced`.
  std::map<std::string, std::chrono::steady_clock::time_point> preserved_;  ///< Until when.
  std::vector<Document> changes_;
  std::optional<Error> outage_;
  bool has_seen_own_ = false;
  bool synced_ = false;
  bool listed_ = false;  ///< Since the last `synced`.
};

}  // namespace muster::cli
