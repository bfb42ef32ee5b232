#include "server/api/v1/event_query.hpp"

#include <vector>

#include "proto/model/preservation.hpp"
#include "proto/model/service_name.hpp"
#include "proto/v1/read_time.hpp"
#include "server/api/v1/parameters.hpp"
#include "server/api/v1/single_parameters.hpp"

namespace muster::api::v1 {
namespace {

constexpr std::array<std::string_view, 16> event_parameters{"after",   "before", "limit",  "order",  "service", "id",
                                                            "address", "host",   "by",     "cause",  "changed", "kind",
                                                            "since",   "until",  "absent", "outages"};

/// Returns the names of the first `count` values of an enum.
std::vector<std::string_view> names_of_values(std::size_t count, std::string_view (*name_of)(std::uint8_t)) {
  std::vector<std::string_view> names(count);
  for (std::size_t value = 0; value < count; ++value) names[value] = name_of(static_cast<std::uint8_t>(value));
  return names;
}

std::optional<Problem> read_event_number(const std::string& name, std::string_view value, std::string_view field,
                                         std::optional<std::uint64_t>& out) {
  out = whole_number(value, 0, event_number_max);
  if (out) return std::nullopt;
  return query_problem(name, name + " must be a whole number from 0 to " + std::to_string(event_number_max) + ": `" +
                                 std::string(field) + "` of an earlier response.");
}

std::optional<Problem> read_event_time(const std::string& name, std::string_view value,
                                       std::optional<core::WallMs>& out) {
  out = muster::v1::read_rfc3339(without_blanks(value));
  if (out) return std::nullopt;
  return query_problem(name, name + " must be a time with its zone, such as 2026-11-24T09:00:00Z. Write + as %2B.");
}

std::optional<Problem> read_event_text(const std::string& name, std::string value, std::optional<std::string>& out) {
  if (value.empty()) return query_problem(name, name + " must not be empty; leave it out to get everything.");
  out = std::move(value);
  return std::nullopt;
}

}  // namespace

std::optional<Problem> read_event_parameter(const std::string& name, const std::string& value, EventQuery& out) {
  if (name == "after") return read_event_number(name, value, "next", out.after);
  if (name == "before") return read_event_number(name, value, "previous", out.before);
  if (name == "limit") return read_row_limit(value, event_limit_max, out.limit);
  if (name == "service")
    return read_event_text(name, model::service_key(model::name_without_slashes(value)), out.service);
  if (name == "id") return read_event_text(name, value, out.id);
  if (name == "host") {
    out.host_address = model::parse_ip_address(value);
    return read_event_text(name, value, out.host);
  }
  if (name == "by") return read_event_text(name, value, out.by);
  if (name == "since") return read_event_time(name, value, out.since_ms);
  if (name == "until") return read_event_time(name, value, out.until_ms);
  if (name == "cause") {
    const auto name_of = [](std::uint8_t number) { return event_cause(number).name; };
    return read_choices(name, value, names_of_values(event_causes.size(), name_of), out.causes);
  }
  if (name == "changed") return read_choices(name, value, aspect_names, out.changed);
  if (name == "kind") {
    const auto name_of = [](std::uint8_t kind) { return model::to_string(static_cast<model::ScopeKind>(kind)); };
    return read_choices(name, value, names_of_values(model::scope_kinds.size(), name_of), out.kinds);
  }
  if (name == "address") return read_network(value, out.address.emplace());
  if (name == "order") return read_either(name, value, "oldest", "newest", out.newest_first);
  if (name == "absent") return read_either(name, value, "false", "true", out.with_absent);
  if (name == "outages") return read_either(name, value, "false", "true", out.with_outages);
  return unknown_parameter(name, event_parameters);
}

std::optional<Problem> read_event_query(const Query& query, EventQuery& out) {
  return read_each_once(
      query, [&](const std::string& name, const std::string& value) { return read_event_parameter(name, value, out); });
}

}  // namespace muster::api::v1
