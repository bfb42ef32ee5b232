#include "server/app/events/audit_lines.hpp"

#include "config/printable.hpp"
#include "proto/model/payload.hpp"
#include "proto/v1/json_writer.hpp"
#include "server/core/encoding/splits.hpp"
#include "server/core/encoding/stored_requests.hpp"
#include "server/core/values/probe.hpp"

namespace muster::app {
namespace {

constexpr std::size_t audited_path_bytes = 512;

/// Writes the fields that all lines have, then those that `add` writes. `add` hides the passwords in free text,
/// but not in ids and service names: they must stay exact.
template <class Add>
std::string audit_line(std::string_view event, std::uint64_t node, core::WallMs at_ms, Add add) {
  std::string text;
  v1::JsonWriter out(text);
  out.open_object().time("at", at_ms).text("node", model::node_name(node)).text("event", event);
  add(out);
  out.close_object();
  return config::without_controls(text) + '\n';
}

struct CommandFields {
  v1::JsonWriter& out;

  v1::JsonWriter& action(std::string_view name, const core::Key& key) const {
    return out.text("action", name).text("service", key.service).text("id", key.id);
  }
  /// The same for a drain, which may be that of a host.
  v1::JsonWriter& drain_action(const std::string& name, const core::Key& key) const {
    const auto machine = core::DrainedMachine::of(key);
    if (!machine) return action(name, key);
    out.text("action", name + "_host").text("host", machine->address);
    return out.text_or_null("host_name", config::without_passwords(machine->name));
  }
  void operator()(const core::Register& command) const {
    action("register", command.key).text("status", model::to_string(command.reported));
    if (const auto target = core::target_of(*command.payload)) out.text("endpoint", target->text());
    if (model::PayloadView view; model::unpack(*command.payload, view))
      out.text("vip", config::without_passwords(view.vip_address))
          .text("secure_vip", config::without_passwords(view.secure_vip_address));
  }
  void operator()(const core::Cancel& command) const { action("cancel", command.key); }
  void operator()(const core::SetStatus& command) const {
    action("set_status", command.key).text("status", model::to_string(command.status));
  }
  void operator()(const core::SetOverride& command) const {
    drain_action(command.kind == core::OverrideKind::drain ? "drain" : "override", command.key)
        .text("status", model::to_string(command.value))
        .text_or_null("reason", config::without_passwords(command.reason));
    if (!command.owner.empty()) out.text("owner", config::without_passwords(command.owner));
  }
  void operator()(const core::ClearOverride& command) const {
    drain_action(command.kind == core::OverrideKind::drain ? "undrain" : "clear_override", command.key);
    if (!command.owner.empty()) out.text("owner", config::without_passwords(command.owner));
  }
  void operator()(const core::PatchMetadata& command) const {
    action("patch_metadata", command.key).key("keys").open_array();
    for (const auto& [key, value] : command.changes) out.text(config::without_passwords(key));  // values may be secret
    out.close_array();
  }
  void operator()(const core::UndoMetadata& command) const {
    action("undo_metadata", command.key).key("keys").open_array();
    for (const std::string& key : command.keys) out.text(config::without_passwords(key));
    out.close_array();
  }
  void operator()(const core::ReleasePreservation& command) const {
    out.text("action", "release_preservation").text("scope", core::to_string(command.kind)).text("name", command.name);
  }
  void operator()(const core::UndoCancel& command) const { action("restore", command.key); }
  void operator()(const core::PutFact& command) const {
    const core::Fact fact = core::fact_named_by(command.key);
    if (fact.kind == core::FactKind::split)
      write_split_action(fact.name, command.value ? core::split_in(*command.value) : std::nullopt);
    else if (fact.kind == core::FactKind::take_back)
      out.text("action", "take_back").text("service", fact.name);
    else
      out.text("action", "retire")
          .text("scope", fact.kind == core::FactKind::retired_node ? "node" : "service")
          .text("name", fact.name);
  }
  void write_split_action(const std::string& service, const std::optional<model::Split>& split) const {
    out.text("action", split ? "split" : "end_split").text("service", service);
    if (!split) return;
    out.key("shares").open_object();
    for (const auto& [version, share] : split->shares) out.key(version).raw(model::percent_text(share));
    out.close_object().boolean("guard", split->is_guarded);
  }
  void operator()(const core::Renew&) const {}
  void operator()(const core::RenewMany&) const {}
  void operator()(const core::ReadInstance&) const {}
};

std::string_view audited_result(core::Result result) {
  switch (result) {
    case core::Result::created:
      return "created";
    case core::Result::ok:
      return "changed";
    case core::Result::unchanged:
    case core::Result::client_is_newer:
    case core::Result::client_is_older:
      return "unchanged";
    case core::Result::ignored_as_late:
    case core::Result::replaced:
      return "outdated";
    case core::Result::unknown_instance:
    case core::Result::unknown_status:
    case core::Result::unknown_preservation:
    case core::Result::cancelled:
      return "not_found";
    case core::Result::limit_reached:
      return "limit_reached";
    case core::Result::check_refused:
      return "check_refused";
    case core::Result::not_ready:
      return "not_ready";
  }
  return {};
}

/// Returns an empty text if no rule has made the change.
std::string_view action_of_rule(const core::Change& change) {
  switch (change.cause) {
    case core::Cause::expired:
    case core::Cause::preservation_expired:
    case core::Cause::preservation_released:
      return "evict";
    case core::Cause::unreachable:
    case core::Cause::reachable_again:
      return "set_status";
    case core::Cause::undrained:
      return change.by.empty() ? "undrain" : "";
    case core::Cause::registered:
    case core::Cause::changed:
    case core::Cause::drained:
    case core::Cause::cancelled:
    case core::Cause::conflict:
      return {};
  }
  return {};
}

void write_audited_token(v1::JsonWriter& out, const AuditedToken& token) {
  out.text("identity", token.identity).text("token", token.token).key("roles").open_array();
  for (const std::string& role : token.roles) out.text(role);
  out.close_array().time_or_null("expires_at", token.expires_ms).key("networks").open_array();
  for (const std::string& network : token.networks) out.text(network);
  out.close_array();
}

}  // namespace

bool is_audited(const core::Command& command) {
  return !std::holds_alternative<core::Renew>(command) && !std::holds_alternative<core::RenewMany>(command) &&
         !std::holds_alternative<core::ReadInstance>(command);
}

std::string allowed_line(const core::Command& command, const core::Caller& caller, core::Result result,
                         std::uint64_t node, core::WallMs at_ms) {
  return audit_line("allowed", node, at_ms, [&](v1::JsonWriter& out) {
    out.text_or_null("identity", caller.identity).text("address", caller.address);
    if (!caller.gateway.empty()) out.text("gateway", caller.gateway);
    std::visit(CommandFields{out}, command);
    out.text("result", audited_result(result));
  });
}

std::string node_action_line(std::string_view action, std::string_view result, const core::Caller& caller,
                             std::uint64_t node, core::WallMs at_ms) {
  return audit_line("allowed", node, at_ms, [&](v1::JsonWriter& out) {
    out.text_or_null("identity", caller.identity).text("address", caller.address);
    out.text("action", action).text("result", result);
  });
}

std::string refusal_line(const api::Request& request, api::RefusalReason reason, const api::Problem& problem,
                         std::uint64_t node, core::WallMs at_ms) {
  return audit_line("refused", node, at_ms, [&](v1::JsonWriter& out) {
    out.text_or_null("identity", request.caller->identity).text("address", request.caller->address);
    out.text("method", request.method_name.substr(0, audited_path_bytes))
        .text("path", config::without_passwords(request.path()).substr(0, audited_path_bytes));
    out.text("reason", api::refusal_names[static_cast<std::size_t>(reason)])
        .text("detail", config::without_passwords(problem.detail));
  });
}

std::optional<std::string> rule_line(const core::Change& change) {
  const std::string_view action = action_of_rule(change);
  if (action.empty()) return std::nullopt;
  const core::Entry& entry = *change.entry;
  return audit_line("automatic", change.node, change.at_ms, [&](v1::JsonWriter& out) {
    out.text("action", action).text("service", *entry.service).text("id", entry.id);
    out.text("rule", change.cause == core::Cause::undrained ? "drain_expired" : core::to_string(change.cause));
    if (action == "evict" && entry.record.registration)
      out.time_or_null("renewed_at", entry.times.renewed_ms)
          .count("lease_s", entry.record.registration->lease.duration_s);
    if (const std::string_view why = core::why_unreachable(change); !why.empty()) out.text("detail", why);
  });
}

std::string token_line(std::string_view action, const AuditedToken& token, const AuditedToken* before, bool at_start,
                       std::uint64_t node, core::WallMs at_ms) {
  return audit_line("token", node, at_ms, [&](v1::JsonWriter& out) {
    write_audited_token(out.text("action", action), token);
    out.boolean("at_start", at_start);
    if (before == nullptr) return;
    write_audited_token(out.key("before").open_object(), *before);
    out.close_object();
  });
}

std::string peer_line(std::string_view action, const net::PeerInfo& peer, std::uint64_t node, core::WallMs at_ms) {
  return audit_line("peer", node, at_ms, [&](v1::JsonWriter& out) {
    out.text("action", action).text("peer", model::node_name(peer.origin.node)).text("address", peer.client);
    out.text("serves_at", peer.address).text("version", peer.version).boolean("dialed", peer.dialed);
  });
}

std::string gap_line(std::uint64_t lines, std::uint64_t node, core::WallMs at_ms) {
  return audit_line("gap", node, at_ms, [&](v1::JsonWriter& out) { out.count("lines", lines); });
}

}  // namespace muster::app
