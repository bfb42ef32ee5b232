#include "client/cli/earlier_releases.hpp"

#include <string_view>

namespace muster::cli {
namespace {

bool has_phrase(std::string_view text, std::string_view phrase) {
  return text.find(phrase) != std::string_view::npos;
}

}  // namespace

std::string finding_of(const Document& event) {
  if (event["finding"] || !event["reason"]) return event["finding"].text();
  const std::string cause = event["cause"].text();
  const std::string reason = event["reason"].text();
  if (cause == "unreachable" &&
      (has_phrase(reason, " refuses connections from ") || has_phrase(reason, " refused a connection, ")))
    return "crashed";
  if (cause == "unreachable" && reason.ends_with(": connection refused")) return "check_refused";
  if (cause == "changed" &&
      (reason.starts_with("it still does not respond") || reason.starts_with("it has not responded yet")))
    return "no_response";
  if (cause == "expired") return "cause_unknown";
  if (cause == "node_back" && reason == "it has restarted") return "restarted";
  if (cause == "node_started" && reason.starts_with("it has started from a backup")) return "restored";
  return "";
}

std::string failure_remark(const Document& event) {
  if (event["remark"]) return event["remark"].text();
  const std::string by = event["by"].text();
  const std::size_t open = by.find(" (");
  if (!event["cause"].is("cancelled") || open == std::string::npos || !by.ends_with(')')) return "";
  return by.substr(open + 2, by.size() - open - 3);
}

bool is_forwarded(const Document& event_or_override) {
  return event_or_override["forwarded"] || event_or_override["by"].text().starts_with("via ");
}

std::string limit_of_alert(const Document& alert) {
  return alert["limit"].text(has_phrase(alert["detail"].text(), "its memory limit") ? "memory" : "");
}

std::string missing_role(const Error& error) {
  constexpr std::string_view phrase = "the role ";
  const std::size_t at = error.message.find(phrase);
  if (!error.role.empty() || error.status != 403 || at == std::string::npos) return error.role;
  std::string role = error.message.substr(at + phrase.size());
  role = role.substr(0, role.find(' '));
  if (role.ends_with('.')) role.pop_back();
  return role;
}

bool is_of_earlier_release(const Error& error) {
  if (error.problem == "no-such-path" || error.problem == "method-not-allowed") return true;
  return error.problem == "invalid-parameter" && has_phrase(error.message, "is not a known parameter");
}

bool lacks_owners_of_drains(const Error& error) {
  return error.status == 400 && has_phrase(error.message, "owner is not");
}

}  // namespace muster::cli
