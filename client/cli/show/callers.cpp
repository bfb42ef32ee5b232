#include "client/cli/show/callers.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "client/cli/output.hpp"
#include "client/cli/service_names.hpp"
#include "client/cli/service_rows.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

Document ask_for_calls(Session& session, const Admin::Query& query) {
  const auto response = session.admin().request({.path = "/v1/calls", .query = query, .node = session.node()});
  return response ? Document::parse(response->body) : Document();
}

Document read_callers(Session& session, const std::string& service) {
  return ask_for_calls(session, {{"service", service}, {"direction", "incoming"}, {"limit", "1000"}})["called_by"];
}

/// `failed over`, `down and flapping`. Empty if the service is in no trouble.
std::string trouble_of(const Document& service) {
  const std::string state = state_of_service(service);
  return joined({is_one_of(state, {"ok", "reduced"}) ? "" : state, service["flapping"] ? "flapping" : ""}, " and ");
}

/// "db (down), cart; perhaps mail (a guess by address); unnamed clients at 10.0.0.9". Those in trouble come first.
std::string call_ends_text(const Document& ends, const std::vector<Document>& troubled = {}) {
  std::map<std::string, std::string> marks;
  for (const Document& service : troubled) marks[service["name"].text()] = " (" + trouble_of(service) + ")";
  std::vector<Document> ordered = ends.items();
  std::stable_partition(ordered.begin(), ordered.end(),
                        [&](const Document& end) { return marks.contains(end["service"].text()); });
  std::vector<std::string> named, guessed, addresses;
  for (const Document& end : ordered) {
    const std::string name = end["service"].text();
    if (name.empty())
      addresses.push_back(end["address"].text());
    else
      (end["guess"] ? guessed : named).push_back(shown_service(name) + marks[name]);
  }
  return joined({first_of(named), guessed.empty() ? "" : "perhaps " + first_of(guessed) + " (a guess by address)",
                 addresses.empty() ? "" : "unnamed clients at " + first_of(addresses)},
                "; ");
}

std::string unseen_callers_text(const Document& calls) {
  std::vector<std::string> unseen{"Eureka clients without the starter", "DNS clients", "programs with a fixed address"};
  if (const std::int64_t count = calls["streams_of_all"].number(); count > 0)
    unseen.push_back(counted(count, "client") + " watching all services");
  if (calls["restricted"]) unseen.emplace_back("services that this token may not read");
  for (const Document& node : calls["missing_nodes"].items())
    unseen.push_back("the clients of " + node["node_address"].text() + " (" + in_words(node["reason"]) + ")");
  if (calls["truncated"]) unseen.emplace_back("those beyond the limit of the list");
  return joined(unseen);
}

std::string unknown_name_text(const Document& unknown) {
  const std::string meant = unknown["suggestion"] ? did_you_mean(shown_service(unknown["suggestion"].text())) : "";
  return "no service is called \"" + shown_service(unknown["name"].text()) + "\"" + meant + ", but it is watched by " +
         call_ends_text(unknown["called_by"]);
}

/// An idle reserve is healthy, but it is not UP.
bool lacks_working_instance(Session& session, const std::string& service) {
  const auto page =
      session.admin().instances({{"service", service}, {"status", "UP"}, {"health", "ok"}, {"limit", "0"}});
  return page && Document::parse(page->body)["total"].number() == 0;
}

}  // namespace

Document read_calls(Session& session, const std::string& service) {
  return ask_for_calls(session, {{"service", service}, {"limit", "1000"}});
}

std::vector<Document> read_troubled_callees(Session& session, const Document& calls) {
  std::vector<std::string> names;
  for (const Document& end : calls["calls"].items()) names.push_back(end["service"].text());
  std::vector<Document> rows = read_service_rows(session, names);
  std::erase_if(rows, [](const Document& service) { return trouble_of(service).empty(); });
  return rows;
}

std::int64_t count_callers(Session& session, const std::string& service) {
  std::set<std::string> callers;
  for (const Document& end : read_callers(session, service).items())
    callers.insert(end["service"] && !end["guess"] ? end["service"].text() : "/" + end["address"].text());
  return std::ssize(callers);
}

void print_calls(const Document& calls, const std::vector<Document>& troubled_callees) {
  if (!calls) return;
  Table table({"", ""});
  table.add(
      {"Called by", calls["called_by"].items().empty() ? "no caller is seen" : call_ends_text(calls["called_by"])});
  if (!calls["calls"].items().empty()) table.add({"Calls", call_ends_text(calls["calls"], troubled_callees)});
  for (const Document& unknown : calls["unknown_names"].items()) table.add({"Mistake?", unknown_name_text(unknown)});
  table.add({"Not seen", unseen_callers_text(calls)});
  table.print();
  print_line();
}

void print_affected_callers(Session& session, const std::string& service) {
  const Document callers = read_callers(session, service);
  if (callers.items().empty() || !lacks_working_instance(session, service)) return;
  print_line("The failure of " + shown_service(service) + " affects " + call_ends_text(callers) + ".");
}

std::string watched_by_text(Session& session, const std::string& name) {
  const Document callers = read_callers(session, name);
  return callers.items().empty() ? "" : "; it is watched by " + call_ends_text(callers);
}

void add_unknown_names(Session& session, std::vector<Trouble>& out) {
  constexpr std::size_t shown_max = 3;
  const std::vector<Document> names = ask_for_calls(session, {})["unknown_names"].items();
  std::vector<std::string> others;
  for (std::size_t at = 0; at < names.size(); ++at) {
    if (at < shown_max)
      out.push_back({"Likely mistake: " + unknown_name_text(names[at]), "Correct the name, or start the service."});
    else
      others.push_back(shown_service(names[at]["name"].text()));
  }
  if (!others.empty())
    out.push_back(
        {"More watched names that no service has: " + first_of(others), "`muster why NAME` tells who watches one."});
}

}  // namespace muster::cli
