#include "client/cli/show/overdue_hosts.hpp"

#include <algorithm>
#include <map>
#include <set>

#include "client/cli/own_instances.hpp"
#include "client/cli/service_names.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

constexpr std::size_t overdue_hosts_max = 3;

std::string advice_for_overdue(const Document& host) {
  if (host["up"].number() == 0) return "";
  const std::string drain =
      "If so, `muster drain " + option_for_host(host["address"].text()) + " --reason dead --for 15m";
  std::vector<std::string> emptied;
  for (const Document& service : host["last_up_of"].items()) emptied.push_back(shown_service(service.text()));
  if (emptied.empty()) return drain + "` stops the calls at once.";
  return drain + " --force` stops the calls at once. But that takes the last UP instance of " + first_of(emptied) +
         " away, so callers find none" + (host["has_idle_reserve"] ? ", or only a reserve." : ".");
}

}  // namespace

std::vector<Document> read_overdue_hosts(Session& session, const Document& summary) {
  std::vector<Document> out;
  for (const Document& host : summary["overdue_hosts"].items()) {
    if (out.size() >= overdue_hosts_max) {
      out.push_back(host);
      continue;
    }
    std::set<std::string> emptied;
    bool has_idle_reserve = false;
    std::map<std::string, Document> services;
    std::map<std::string, std::int64_t> own_here;
    session.read_pages("/v1/instances", {{"host", host["address"].text()}}, [&](const Document& page) {
      for (const Document& instance : page["instances"].items()) {
        if (instance["status"].is("UP") && !is_reserve(instance)) ++own_here[instance["service"].text()];
      }
      for (const auto& [name, service] : page["services"].members()) services[name] = service;
    });
    for (const auto& [name, service] : services) {
      const std::int64_t reserves_here = service["matched_up"].number() - own_here[name];
      if (!loses_last_up(service, own_here[name], reserves_here)) continue;
      emptied.insert(name);
      has_idle_reserve = has_idle_reserve || service["reserves"]["idle"].number() > 0 ||
                         service["reserves"]["in_use"].number() > reserves_here;
    }
    out.push_back(host.with("last_up_of", std::vector<Document>(emptied.begin(), emptied.end()))
                      .with("has_idle_reserve", Document::boolean(has_idle_reserve)));
  }
  return out;
}

void add_overdue_hosts(const std::vector<Document>& hosts, std::vector<Trouble>& out) {
  for (std::size_t at = 0; at < std::min(hosts.size(), overdue_hosts_max); ++at) {
    const Document& host = hosts[at];
    const std::string name = host["host_name"] ? " (" + host["host_name"].text() + ")" : "";
    out.push_back({("Host " + host["address"].text()).append(name) + " may be dead: it has " +
                       counted(host["instances"].number(), "instance") + ", and none shows a sign of life",
                   advice_for_overdue(host)});
  }
  if (hosts.size() > overdue_hosts_max)
    out.push_back({"More hosts may be dead: see `muster instances --health failing`."});
}

}  // namespace muster::cli
