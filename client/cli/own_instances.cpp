#include "client/cli/own_instances.hpp"

#include <algorithm>
#include <array>

#include "client/cli/history/event_pages.hpp"
#include "proto/model/ascii.hpp"

namespace muster::cli {
namespace {

constexpr const char* causes_of_departure = "cancelled,expired,preservation_expired,preservation_released";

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

bool has_only_reserves(const Document& service) {
  return service["own"]["instances"].is("0") && !service["outage"];
}

Admin::Query own_scope(const Document& service) {
  Admin::Query query{{"service", service["name"].text()}};
  if (service["own"] && !has_only_reserves(service)) query.emplace_back("reserve", "false");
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
