#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>

#include "server/api/access/tokens.hpp"
#include "server/app/events/audit.hpp"
#include "server/net/peers/peers.hpp"

namespace muster::app {

/// Writes the lines of the audit log about who can gain rights: tokens, and other nodes. The file `audited-access` in
/// the data directory has what the log knows already, so that a start repeats nothing, and finds what was changed
/// meanwhile. Call every member on the loop.
class AccessAudit {
 public:
  /// A node without a data directory has a new id at each start. So only the latest ones are remembered.
  static constexpr std::size_t nodes_max = 1'000;
  static constexpr unsigned barred_per_minute = 60;  ///< for each address

  /// `audit` must outlive this object. `data_directory` may be empty. May block on the disk.
  AccessAudit(Audit& audit, const std::string& data_directory, std::uint64_t own_node);

  /// Call it at the start, and after each change. `tokens` is null if the node has no tokens file.
  void note_tokens(const api::Tokens* tokens);
  void note_link(const net::PeerInfo& peer);
  /// cluster.allow has refused this node.
  void note_barred(const net::PeerInfo& peer);

 private:
  using TokensByKey = std::map<std::string, AuditedToken>;  ///< by a hash of Identity::proof

  void read_file();
  void save();

  Audit& audit_;
  const std::string path_;  ///< empty without a data directory
  const std::uint64_t own_node_;
  std::optional<TokensByKey> tokens_;  ///< none while the earlier tokens are unknown
  std::deque<std::string> nodes_;      ///< each id with its addresses, the oldest first
  api::RateLimiter barred_;
  bool is_starting_ = true;
};

}  // namespace muster::app
