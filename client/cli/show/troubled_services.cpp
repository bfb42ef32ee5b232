#include "client/cli/show/troubled_services.hpp"

#include <algorithm>
#include <functional>
#include <map>

#include "client/cli/output.hpp"
#include "client/cli/own_instances.hpp"
#include "client/cli/sentences.hpp"
#include "client/cli/service_names.hpp"
#include "client/cli/service_rows.hpp"
#include "client/cli/show/callers.hpp"
#include "client/cli/show/flapping.hpp"
#include "client/cli/show/releases.hpp"
#include "client/cli/show/states.hpp"
#include "client/cli/show/troubles.hpp"
#include "client/cli/terminal_text.hpp"
#include "client/cli/times.hpp"
#include "client/cli/wording.hpp"

namespace muster::cli {
namespace {

constexpr std::size_t troubled_services_max = 10;

/// Says how the last own instance has left.
std::string why_empty(Session& session, const Document& service) {
  Admin::Query query{{"service", service["name"].text()}, {"limit", "20"}};
  if (service["own"]) {
    const Document left = last_own_departure(session, service["name"].text());
    if (!left) return "";
    query.emplace_back("id", left["id"].text());
  }
  const auto events = session.read(session.admin().events(query))["events"].items();
  const Document last = last_departure(events);
  if (!last) return service["gone_since"] ? "its last instance left " + time_since(service["gone_since"]) : "";
  return (service["own"] ? "its last own instance, " : "its last instance, ") + last["id"].text() + ", " +
         departure_text(events);
}

/// Explains the worst own instance of the service, or how its last one left.
std::string why_troubled(Session& session, const Document& service) {
  if (service["gone_since"] || (service["outage"] && service["own"]["instances"].is("0")))
    return why_empty(session, service);
  const char* const health = service["flapping"] && service["health"].is("degraded") ? "failing" : "failing,paused";
  Admin::Query query = own_scope(service);
  query.insert(query.end(), {{"health", health}, {"order", "health"}, {"limit", "1"}});
  const Document page = session.read(session.admin().instances(query));
  const auto instances = page["instances"].items();
  if (instances.empty()) return "";
  const auto others = page["total"].number() - 1;
  return instances.front()["id"].text() + (others > 0 ? " (and " + std::to_string(others) + " more)" : "") +
         (does_not_respond(instances.front()) ? " does not respond to its check, but callers still get it"
                                              : ": " + reason_of(instances.front()));
}

Document with_why(Session& session, const Document& service, const Document& flapping) {
  const std::string instances = joined({flapping_of_service(flapping, service), why_troubled(session, service)}, ". ");
  return service.with("why", joined({state_text(service), instances}, "; "));
}

bool has_troubled_health(const Document& service) {
  return !is_one_of(service["health"].text(), {"ok", "reduced"});
}

}  // namespace

std::vector<Document> troubled_services(Session& session, const Document& summary, const Document& flapping) {
  std::vector<Document> troubled = summary["troubled"].items();
  // A failed deployment leaves a service that has ended.
  if (summary["health"]["ended"].number() > 0) {
    auto ended = session.read(session.admin().services({{"health", "ended"}, {"limit", "1000"}}))["services"].items();
    std::ranges::sort(ended, std::greater(), [](const Document& one) { return one["gone_since"].text(); });
    ended.resize(std::min(ended.size(), troubled_services_max / 2));
    troubled.insert(troubled.end(), ended.begin(), ended.end());
  }
  std::map<std::string, std::int64_t> urgency;
  for (const Document& service : troubled)
    urgency[service["name"].text()] = is_out(service) ? 1 + count_callers(session, service["name"].text()) : 0;
  std::ranges::stable_sort(troubled, std::greater(),
                           [&](const Document& one) { return urgency.at(one["name"].text()); });
  troubled.resize(std::min(troubled.size(), troubled_services_max));
  for (Document& service : troubled) service = with_why(session, service, flapping);
  return troubled;
}

std::vector<Document> services_to_show(Session& session, const Document& status) {
  std::vector<Document> services = status["troubled"].items();
  std::vector<std::string> names;
  const auto add = [&](const std::string& name) {
    const bool is_shown = std::ranges::any_of(services, [&](const Document& one) { return one["name"].is(name); });
    if (!is_shown && std::ranges::count(names, name) == 0 && services.size() + names.size() < troubled_services_max)
      names.push_back(name);
  };
  for (const Document& name : status["summary"]["on_reserve"]["services"].items()) add(name.text());
  for (const Document& one : status["avoided"].items()) add(one["service"].text());
  for (const Document& one : status["flapping"].items()) add(one["service"].text());
  for (const Document& service : read_service_rows(session, names)) {
    if (service["reserves"]["in_use"].number() > 0)
      services.push_back(with_why(session, service, status["flapping"]));
    else if (!has_troubled_health(service))
      services.push_back(service.with("why", flapping_of_service(status["flapping"], service)));
  }
  for (Document& service : services) {
    service = with_avoided(service, status["avoided"]);
    service = service.with("why", joined({service["why"].text(), avoided_text(service["avoided"].items())}, ". "));
  }
  std::stable_partition(services.begin(), services.end(), is_out);
  return services;
}

void print_services(Session& session, const std::vector<Document>& services, const Document& summary) {
  Table table({"SERVICE", "HEALTH", "UP", "WHY"});
  for (const Document& service : services) {
    const StateCounts own = count_own_states(session, service);
    table.add({shown_service(service["name"].text()), state_of_service(service),
               std::to_string(own.up) + "/" + std::to_string(own.total()),
               shortened(service["why"].text(), trouble_columns_max)});
  }
  table.print();
  for (const Document& service : services) print_affected_callers(session, service["name"].text());
  const Document counts = summary["service_states"] ? summary["service_states"] : summary["health"];
  std::int64_t more = 0;
  for (const auto& [state, count] : counts.members()) {
    if (is_one_of(state, {"ok", "reduced"})) continue;
    more += count.number() - std::ranges::count(services, state, [](const Document& one) {
              return one["state"].text(one["health"].text());
            });
  }
  if (more > 0) print_line("And " + std::to_string(more) + " more: see `muster services`.");
}

}  // namespace muster::cli
