#pragma once

#include <optional>
#include <string>

#include "server/api/access/access.hpp"
#include "server/core/values/change.hpp"
#include "server/core/values/command.hpp"

// The lines of the audit log: one JSON object each. docs/security.md describes the fields.
namespace muster::app {

/// Whether the audit log records this command. It leaves out reads and heartbeats.
bool is_audited(const core::Command& command);

/// A command that a client was allowed to send. `node` is the id of this node.
std::string allowed_line(const core::Command& command, const core::Caller& caller, core::Result result,
                         std::uint64_t node, core::WallMs at_ms);
std::string retirement_line(std::string_view kind, const std::string& name, const core::Caller& caller,
                            std::uint64_t node, core::WallMs at_ms);
std::string node_action_line(std::string_view action, std::string_view result, const core::Caller& caller,
                             std::uint64_t node, core::WallMs at_ms);
/// A refused request. The line has neither the headers nor the query, since they may contain secrets.
std::string refusal_line(const api::Request& request, api::RefusalReason reason, const api::Problem& problem,
                         std::uint64_t node, core::WallMs at_ms);
/// A change that a rule of the registry made. Returns none if a command made it.
std::optional<std::string> rule_line(const core::Change& change);
/// Reports how many lines were dropped.
std::string gap_line(std::uint64_t lines, std::uint64_t node, core::WallMs at_ms);

}  // namespace muster::app
