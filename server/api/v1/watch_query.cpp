#include "server/api/v1/watch_query.hpp"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "proto/model/service_name.hpp"
#include "server/api/v1/parameters.hpp"
#include "server/api/v1/problems.hpp"
#include "server/api/v1/watch_cursor.hpp"

namespace muster::api::v1 {
namespace {

constexpr int alive_ms_min = 1'000;
constexpr int alive_ms_max = 60'000;

void sort(std::vector<std::string>& names) {
  std::sort(names.begin(), names.end());
  names.erase(std::unique(names.begin(), names.end()), names.end());
}

/// No VIP address has a comma, so a value with commas is a list.
std::optional<Problem> read_vips(std::string_view value, const model::InstanceLimits& limits, WatchQuery& out) {
  for (const std::string_view vip : split_at_commas(value)) {
    if (vip.empty()) return query_problem("vip", "vip must not be empty. To watch all services, leave it out.");
    if (vip.size() > limits.field_bytes)
      return query_problem("vip", "vip is longer than " + std::to_string(limits.field_bytes) + " bytes.");
    out.names.vips.push_back(model::service_key(vip));
  }
  return std::nullopt;
}

std::optional<Problem> read_parameter(const std::string& name, const std::string& value, const Registry& registry,
                                      const model::InstanceLimits& limits, WatchQuery& out) {
  static constexpr std::array<std::string_view, 5> names{"service", "vip", "full", "alive_ms", "after"};
  if (name == "alive_ms") return read_ms(name, value, alive_ms_min, alive_ms_max, out.alive);
  if (name == "vip") return read_vips(value, limits, out);
  if (name == "after") {
    out.cursor = without_blanks(value);
    return std::nullopt;
  }
  if (name != "service" && name != "full") return unknown_parameter(name, names);
  const std::string& service = out.names.services.emplace_back(model::service_key(value));
  if (name == "full") out.position.new_services.push_back(service);
  if (const auto error = model::check_service_name(service, limits); error && !registry.service(service))
    return query_problem(name, name + " " + error->message + ".");  // else it was accepted under other rules
  if (out.warning.empty() && service.find(',') != std::string::npos && !registry.service(service))
    out.warning = comma_warning(name, service, "Repeat the parameter for each service.");
  if (name == "full" && (service == "true" || service == "false") && !registry.service(service))
    out.warning =
        "full takes the name of a service, and none is called " + service + ". To get full lists, send no cursor.";
  return std::nullopt;
}

/// A stream that names only readable services needs no filter, and so shares its parts with those of all other readers.
void restrict_stream(const ServiceFilter& readable, WatchQuery& out) {
  const core::FollowedServices& named = out.names.services;
  const auto hidden = std::ranges::find_if(named, [&](const std::string& service) { return !readable.shows(service); });
  if (hidden != named.end())
    out.warning = "The client lacks the role " + role_text(Role::read, *hidden) + ", so that list stays empty.";
  if (hidden != named.end() || named.empty() || !out.names.vips.empty()) out.names.readable = readable;
}

/// Returns nothing held, which gets full lists, if the header is not understood or has more names than a stream may.
HeldLists read_held_lists(std::string_view header, std::size_t names_max) {
  Query names;
  if (header.empty() || !parse_query(header, /*only_text=*/true, names)) return {};
  HeldLists held;
  for (const auto& [kind, name] : names) {
    if (name.empty() || (kind != "vip" && kind != "service")) return {};
    (kind == "vip" ? held.vips : held.services).push_back(model::service_key(name));
  }
  sort(held.vips);
  sort(held.services);
  if (held.vips.size() > names_max || held.services.size() > names_max) return {};
  return held;
}

/// Unknown words are ignored, since a later release may add some.
Omitted read_omitted(std::string_view header) {
  Omitted omitted;
  if (header.empty()) return omitted;
  for (const std::string_view word : split_at_commas(header)) {
    omitted.idle_ids |= without_blanks(word) == "idle-ids";
    omitted.not_up |= without_blanks(word) == "not-up";
  }
  return omitted;
}

}  // namespace

std::optional<Problem> read_watch_query(const Exchange& exchange, const Registry& registry,
                                        const model::InstanceLimits& limits, std::size_t names_max, WatchQuery& out) {
  for (const auto& [name, value] : exchange.target.query)
    if (auto problem = read_parameter(name, value, registry, limits, out)) return problem;
  sort(out.names.services);
  sort(out.names.vips);
  sort(out.position.new_services);
  if (out.names.services.size() + out.names.vips.size() > names_max) {
    Problem problem = query_problem(out.names.vips.empty() ? "service" : "vip",
                                    "One stream can watch " + std::to_string(names_max) +
                                        " services and VIP addresses. Open several, or watch all: name none.");
    problem.limit = "v1.watched_services";
    return problem;
  }
  restrict_stream(exchange.request.readable(), out);
  out.omitted = read_omitted(exchange.request.header("Muster-Omit"));
  // An EventSource that reconnects repeats the URL, and its header has the newer cursor.
  if (const std::string_view last = exchange.request.header("Last-Event-ID"); !last.empty()) out.cursor = last;
  if (auto position = read_cursor(out.cursor)) {
    out.position.known = std::move(position->known);
    out.position.knows_more = position->knows_more;
    if (!out.names.vips.empty()) out.held = read_held_lists(exchange.request.header("Muster-Resume"), names_max);
  } else {
    out.cursor.clear();  // a damaged cursor gets full lists
  }
  return std::nullopt;
}

}  // namespace muster::api::v1
