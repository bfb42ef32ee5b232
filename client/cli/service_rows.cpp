#include "client/cli/service_rows.hpp"

#include <algorithm>

#include "client/cli/output.hpp"
#include "client/cli/times.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

/// Continues "because".
std::string why_on_reserve(const Document& service) {
  const Document cause = service["outage"]["cause"];
  if (!cause) {
    return service["own"] && service["own"]["instances"].number() == 0 ? "it has no own instance here"
                                                                       : "too few of its own instances work";
  }
  if (cause.is("failed")) return "its own instances have failed";
  if (cause.is("evicted")) return "its own instances were evicted";
  if (cause.is("no_response")) return "its own instances are not responding";
  if (cause.is("preserved")) return "its own instances have stopped renewing";
  if (cause.is("reported_down")) return "its own instances report DOWN";
  if (cause.is("drained")) return "its own instances are drained or out of service";
  if (cause.is("deregistered")) return "its own instances were deregistered";
  return cause.is("starting") ? "its own instances are starting" : "none of its own instances works";
}

/// `since 02:14:07 (3m ago)`.
std::string since_text(const Document& time) {
  const auto moment = moment_of(time);
  return moment ? "since " + clock_text(*moment) + " (" + time_since(time) + ")" : "";
}

}  // namespace

std::vector<Document> read_service_rows(Session& session, const std::vector<std::string>& names) {
  constexpr std::size_t names_per_request = 10;  // keeps the URL short
  std::vector<Document> rows;
  for (auto name = names.begin(); name != names.end();) {
    Admin::Query query{{"limit", "0"}};
    while (name != names.end() && query.size() <= names_per_request) query.emplace_back("service", *name++);
    for (const auto& [found, row] : session.read(session.admin().instances(query))["services"].members())
      rows.push_back(row.with("name", found));
  }
  return rows;
}

Document read_service_row(Session& session, const std::string& name) {
  const std::vector<Document> rows = read_service_rows(session, {name});
  return rows.empty() ? Document() : rows.front();
}

std::string state_of_service(const Document& service) {
  if (service["state"]) return in_words(service["state"]);
  const bool is_of_earlier_node = service["reserves"] && !service["own"];
  if (is_of_earlier_node && service["reserves"]["in_use"].number() > 0) return "on reserve";
  return service["health"].text();
}

std::string health_cell(const Document& service) {
  return is_for_people() ? state_of_service(service) : service["health"].text();
}

bool is_out(const Document& service) {
  return service["outage"] || is_one_of(service["health"].text(), {"down", "gone", "ended"});
}

std::string state_text(const Document& service) {
  const std::string state = state_of_service(service);
  if (service["health"].is(state)) return "";
  const Document failover = service["failover"];
  const std::string head =
      joined({state, since_text((service["outage"] ? service["outage"] : failover)["since"])}, " ");
  if (service["state"].is("not_responding")) return head;
  const std::string reserve =
      failover["served_by"] ? "its reserve (" + failover["served_by"].text() + ")" : "its reserve";
  return head + ": " + reserve + " serves its callers, because " + why_on_reserve(service);
}

}  // namespace muster::cli
