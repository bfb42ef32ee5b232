#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/api/access/access.hpp"
#include "server/core/values/change.hpp"
#include "server/core/values/command.hpp"
#include "server/net/peers/peers.hpp"

// The lines of the audit log: one JSON object each. docs/reference/audit-log.md describes the fields.
namespace muster::app {

/// Whether the audit log records this command. It leaves out reads and heartbeats.
bool is_audited(const core::Command& command);

/// A command that a client was allowed to send. `node` is the id of this node.
std::string allowed_line(const core::Command& command, const core::Caller& caller, core::Result result,
                         std::uint64_t node, core::WallMs at_ms);
std::string node_action_line(std::string_view action, std::string_view result, const core::Caller& caller,
                             std::uint64_t node, core::WallMs at_ms);
/// A refused request. The line has neither the headers nor the query, since they may contain secrets.
std::string refusal_line(const api::Request& request, api::RefusalReason reason, const api::Problem& problem,
                         std::uint64_t node, core::WallMs at_ms);
/// A change that a rule of the registry made. Returns none if a command made it.
std::optional<std::string> rule_line(const core::Change& change);

/// What the audit log says about a line of the tokens file. It has no secret.
struct AuditedToken {
  std::string identity;
  std::string token;  ///< the first digits of its id, or `cert:NAME`
  std::vector<std::string> roles;
  core::WallMs expires_ms = 0;  ///< 0 for never
  std::vector<std::string> networks;

  bool operator==(const AuditedToken&) const = default;
};
/// `before` is null unless the token was changed.
std::string token_line(std::string_view action, const AuditedToken& token, const AuditedToken* before, bool at_start,
                       std::uint64_t node, core::WallMs at_ms);

std::string peer_line(std::string_view action, const net::PeerInfo& peer, std::uint64_t node, core::WallMs at_ms);

/// Reports how many lines were dropped.
std::string gap_line(std::uint64_t lines, std::uint64_t node, core::WallMs at_ms);

}  // namespace muster::app
