#include "client/cli/absent_overrides.hpp"

#include <algorithm>
#include <set>

#include "client/cli/selection.hpp"
#include "client/cli/sentences.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

std::vector<Document> override_rows(const Document& list, const Arguments& arguments) {
  std::vector<Document> rows;
  for (const Document& one : list["overrides"].items()) {
    if (arguments.has("SERVICE") && !is_same_service(one["service"].text(), arguments.text("SERVICE"))) continue;
    rows.push_back(Document::object(
        {{"service", one["service"]}, {"id", one["id"]}, {"address", one["address"]}, {"override", one}}));
  }
  return rows;
}

/// The addresses that the events show for the named hosts. A host may have come back with another.
Admin::Query earlier_addresses(Session& session, const Admin::Query& hosts) {
  constexpr std::size_t addresses_max = 50;
  std::set<std::string> addresses;
  for (const auto& filter : hosts) {
    if (filter.first != "host") continue;
    const auto response = session.admin().events({filter, {"limit", "1000"}});
    if (!response) continue;
    for (const Document& event : Document::parse(response->body)["events"].items()) {
      if (event["address"] && addresses.size() < addresses_max) addresses.insert(event["address"].text());
    }
  }
  Admin::Query out;
  for (const std::string& address : addresses) out.emplace_back("address", address);
  return out;
}

}  // namespace

std::vector<Document> absent_overrides(Session& session, const Arguments& arguments) {
  return override_rows(session.read(session.admin().overrides()), arguments);
}

SelectedAbsent select_absent(Session& session, const Arguments& arguments) {
  Admin::Query hosts;
  bool needs_more = false;
  for (const auto& filter : selection_query(arguments)) {
    if (is_one_of(filter.first, {"address", "host"})) {
      hosts.push_back(filter);
    } else {
      needs_more = needs_more || !is_one_of(filter.first, {"service", "id", "drained"});
    }
  }
  const auto response = session.admin().request({.path = "/v1/overrides", .query = hosts});
  SelectedAbsent out;
  for (const Document& row : override_rows(session.read(response), arguments)) {
    if (arguments.has("ID") && !row["id"].is(arguments.text("ID"))) continue;
    const bool is_certain = !needs_more && (hosts.empty() || row["override"]["address"]);
    if (is_drained(row) || (is_certain && !arguments.has("--drained")))
      (is_certain ? out.rows : out.doubtful).push_back(row);
  }
  const Admin::Query earlier = earlier_addresses(session, hosts);
  if (earlier.empty()) return out;
  const auto there = session.admin().request({.path = "/v1/overrides", .query = earlier});
  if (!there) return out;
  for (const Document& row : override_rows(session.read(there), arguments)) {
    const auto is_same = [&](const Document& other) { return key_of(other) == key_of(row); };
    if (is_drained(row) && (!arguments.has("ID") || row["id"].is(arguments.text("ID"))) &&
        std::ranges::none_of(out.rows, is_same) && std::ranges::none_of(out.doubtful, is_same))
      out.doubtful.push_back(row);
  }
  return out;
}

std::string doubtful_text(const std::vector<Document>& doubtful) {
  std::vector<std::string> names(doubtful.size());
  std::ranges::transform(doubtful, names.begin(), name_of);
  return "these drained instances are not registered, so this selection cannot tell whether it covers them; select "
         "them by SERVICE, ID or --drained: " +
         first_of(names);
}

}  // namespace muster::cli
