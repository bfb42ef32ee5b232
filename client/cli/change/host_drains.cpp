#include "client/cli/change/host_drains.hpp"

#include <algorithm>
#include <ranges>
#include <set>

#include "client/cli/register/port.hpp"
#include "client/cli/selection.hpp"
#include "client/cli/sentences.hpp"
#include "client/cli/terminal_text.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

constexpr std::size_t hosts_per_request = 50;  // nodes take 100 values, and limit the length of a URL

bool selects_only_by(const Arguments& arguments, std::initializer_list<std::string_view> filters) {
  return std::ranges::all_of(selection_query(arguments),
                             [&](const auto& filter) { return std::ranges::contains(filters, filter.first); });
}

bool may_drain_hosts(Session& session) {
  return std::ranges::any_of(session.whoami()["roles"].items(),
                             [](const Document& role) { return role.is("operate") || role.is("operate:*"); });
}

/// Sends the request for each group of hosts. Returns the addresses that it has changed.
std::vector<std::string> write_hosts(Session& session, const Admin::Request& request, const Admin::Query& hosts) {
  std::set<std::string> changed;
  for (std::size_t at = 0; at == 0 || at < hosts.size(); at += hosts_per_request) {
    Admin::Request part = request;
    part.query.append_range(hosts | std::views::drop(at) | std::views::take(hosts_per_request));
    part.query.emplace_back("w", "2");
    const auto response = session.admin().request(part);
    if (!response && response.error().problem == "drained-by-others") {
      note("the drain of new instances is another's, and stays; --all ends it too");
      continue;
    }
    for (const Document& host : session.read(response)["hosts"].items()) changed.insert(host["address"].text());
  }
  return {changed.begin(), changed.end()};
}

/// The addresses of these instances, and the single addresses among `named`.
Admin::Query addresses_of(const std::vector<Document>& instances, const std::vector<std::string>& named = {}) {
  std::set<std::pair<std::string, std::string>> filters;
  for (const std::string& text : named)
    if (const auto address = normal_address(text)) filters.emplace("address", *address);
  for (const Document& instance : instances)
    if (const auto address = normal_address(instance["address"].text())) filters.emplace("address", *address);
  return {filters.begin(), filters.end()};
}

}  // namespace

bool selects_machines(const Arguments& arguments) {
  return !arguments.has("SERVICE") &&
         (arguments.has("--address") || arguments.has("--host") || arguments.has("--zone"));
}

std::string default_owner(Session& session, const Arguments& arguments) {
  if (!selects_machines(arguments)) return session.whoami()["drain_owner"].text();
  const bool names_hosts = arguments.has("--address") || arguments.has("--host");
  return session.whoami()[names_hosts ? "host_drain_owner" : "zone_drain_owner"].text();
}

bool can_cover_new_instances(Session& session, const Arguments& arguments, const std::vector<Document>& drained) {
  return selects_only_by(arguments, {"address", "host"}) &&
         !addresses_of(drained, arguments.texts("--address")).empty() && may_drain_hosts(session);
}

void cover_new_instances(Session& session, const Arguments& arguments, const std::vector<Document>& drained,
                         const std::vector<Document>& kept, const Admin::Drain& drain) {
  const bool names_instances = arguments.has("ID") || (arguments.has("SERVICE") && arguments.has("--address"));
  if (names_instances || arguments.has("--dry-run")) return;
  if (!can_cover_new_instances(session, arguments, drained.empty() ? kept : drained))
    return note("instances that register later with new ids are not covered; run this again for them");
  Admin::Query addresses = addresses_of(drained, arguments.texts("--address"));
  for (const auto& earlier : addresses_of(kept)) std::erase(addresses, earlier);
  if (addresses.empty()) return;
  Document body = Document::object({}).with("reason", drain.reason).with("owner", drain.owner);
  if (!drain.by.empty()) body = body.with("by", drain.by);
  if (drain.length.count() != 0) body = body.with("ttl_s", Document::whole(drain.length.count()));
  // Machines behind NAT share an address, so the name that has selected the instances must select the new ones too.
  std::set<std::string> names;
  for (const std::string& host : arguments.texts("--host")) names.insert(normal_address(host) ? "" : host);
  if (names.empty()) names.insert("");
  for (const std::string& name : names) {
    Admin::Request request{.method = "PUT", .path = "/v1/hosts/drain", .body = body.json()};
    if (!name.empty()) request.query.emplace_back("host", name);
    write_hosts(session, request, addresses);
  }
  if (drain.length.count() == 0) note("without --for, instances that register there later are drained for a day");
}

std::vector<std::string> uncover_new_instances(Session& session, const Arguments& arguments,
                                               const std::vector<Document>& selected, const Admin::Query& choice) {
  // Without a choice, the selection means the caller's drains of instances.
  if (choice.empty() || arguments.has("SERVICE") || !may_drain_hosts(session)) return {};
  Admin::Query hosts = addresses_of(selected);
  if (selects_only_by(arguments, {"address", "host", "drained"})) {
    if (!arguments.has("--host")) hosts.clear();
    hosts.append_range(selection_query(arguments));
    std::erase_if(hosts, [](const auto& filter) { return filter.first == "drained"; });
  } else if (hosts.empty() || !arguments.has("--all")) {
    return {};
  }
  return write_hosts(session, {.method = "DELETE", .path = "/v1/hosts/drain", .query = choice}, hosts);
}

}  // namespace muster::cli
