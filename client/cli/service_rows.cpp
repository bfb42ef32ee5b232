#include "client/cli/service_rows.hpp"

#include <algorithm>
#include <array>

#include "client/cli/outage_causes.hpp"
#include "client/cli/times.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

/// What the reserve does, and why.
std::string reserve_clause(const Document& service) {
  const Document served_by = service["failover"]["served_by"];
  const std::string reserve = served_by ? "its reserve (" + served_by.text() + ")" : "its reserve";
  if (const Document outage = service["outage"]) {
    const auto* const words = words_of_outage_cause(outage["cause"].text());
    return reserve + " serves its callers, because " +
           (words != nullptr ? "its own instances " + std::string(words->present) : "none of its own instances works");
  }
  if (service["own"]["instances"].number() == 0)
    return reserve + " serves its callers, because it has no own instance here";
  return reserve + " is in use, because too few of its own instances can take calls";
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
  return service["state"] ? in_words(service["state"]) : service["health"].text();
}

std::size_t rank_of_state(const Document& service) {
  constexpr std::array<std::string_view, 9> worst_first{
      "down", "gone", "not responding", "failed over", "degraded", "on reserve", "reduced", "ok", "ended"};
  return static_cast<std::size_t>(std::ranges::find(worst_first, state_of_service(service)) - worst_first.begin());
}

bool is_out(const Document& service) {
  return service["outage"] || is_one_of(service["health"].text(), {"down", "gone", "ended"});
}

std::string state_text(const Document& service) {
  const std::string state = state_of_service(service);
  if (service["health"].is(state)) return "";
  const Document failover = service["failover"];
  std::string head = joined({state, since_text((service["outage"] ? service["outage"] : failover)["since"])}, " ");
  if (service["state"].is("not_responding")) return head;
  return head + ": " + reserve_clause(service);
}

}  // namespace muster::cli
