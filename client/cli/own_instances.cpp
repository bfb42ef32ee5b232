#include "client/cli/own_instances.hpp"

#include <algorithm>
#include <array>
#include <set>

#include "client/cli/history/event_pages.hpp"
#include "client/cli/selection.hpp"
#include "client/cli/times.hpp"
#include "proto/model/ascii.hpp"

namespace muster::cli {
namespace {

constexpr const char* causes_of_departure = "cancelled,expired,preservation_expired,preservation_released";

/// These events do not say whether they are about a reserve. Copies are taken for reserves, and so is whatever is
/// registered as one now. Events that cannot be read may be about anything.
bool events_show_own_instance(Session& session, const std::string& service) {
  std::set<std::string> reserves;
  bool has_own = false;
  session.read_pages("/v1/instances", {{"service", service}}, [&](const Document& page) {
    for (const Document& one : page["instances"].items()) {
      reserves.insert(one["id"].text());
      has_own = has_own || !is_reserve(one);
    }
  });
  if (has_own) return true;
  const Document page = history::last_events(session,
                                             {{"service", service},
                                              {"cause", std::string("registered,") + causes_of_departure},
                                              {"since", time_text(current_moment() - std::chrono::days(1))}},
                                             history::page_events_max);
  return page["partial"] || std::ranges::any_of(page["events"].items(), [&](const Document& event) {
           return !is_copy(event) && !reserves.contains(event["id"].text());
         });
}

}  // namespace

bool is_reserve(const Document& instance) {
  const std::string rank = model::to_lower(instance["metadata"]["muster-reserve"].text());
  return rank == "true" || rank == "last";
}

Parameter with_reserves_parameter() {
  return {.name = "--with-reserves", .help = "Include the service's reserves"};
}

bool names_reserves(const Arguments& arguments) {
  const auto has = [&](const char* name) { return arguments.has(name); };
  if (std::ranges::any_of(std::array{"--with-reserves", "ID", "--address", "--host", "--zone"}, has)) return true;
  return std::ranges::any_of(arguments.pairs("--meta"), [&](const auto& pair) {
    return !arguments.has("SERVICE") || pair.first.starts_with("muster-");
  });
}

bool has_only_reserves(Session& session, const Document& service) {
  if (service["own"]) return service["own"]["instances"].number() == 0 && !service["outage"];
  return service["reserves"] && !events_show_own_instance(session, service["name"].text());
}

Admin::Query own_scope(const Document& service) {
  Admin::Query query{{"service", service["name"].text()}};
  if (service["own"] && (service["own"]["instances"].number() > 0 || service["outage"]))
    query.emplace_back("reserve", "false");
  return query;
}

std::int64_t own_up(const Document& service) {
  return service["statuses"]["UP"].number() - service["reserves"]["in_use"].number();
}

bool loses_last_up(const Document& service, std::int64_t own_lost, std::int64_t reserves_lost) {
  if (own_up(service) > 0) return own_lost >= own_up(service);
  return own_lost + reserves_lost > 0 && own_lost + reserves_lost >= service["statuses"]["UP"].number();
}

Document last_own_departure(Session& session, const std::string& service) {
  const Document page =
      history::last_events(session, {{"service", service}, {"cause", causes_of_departure}}, history::page_events_max);
  Document last;
  for (const Document& event : page["events"].items())
    if (!event["reserve"]) last = event;
  return last;
}

}  // namespace muster::cli
