#include "server/api/v1/parameters.hpp"

#include "proto/model/number.hpp"
#include "proto/v1/nearest.hpp"
#include "proto/v1/read.hpp"
#include "server/api/http/content.hpp"
#include "server/api/v1/single_parameters.hpp"

namespace muster::api::v1 {
namespace {

constexpr std::string_view metadata_prefix = "meta.";
/// Many proxies and clients give up after a minute.
constexpr int wait_ms_max = 60'000;
/// The most zones and metadata entries in the filter of a request that waits. They are compared at each change.
constexpr std::size_t waiting_values_max = 100;

std::optional<Problem> read_incarnation(std::string_view value, std::optional<model::Incarnation>& out) {
  const auto number = whole_number(value, 1, model::incarnation_max);
  if (!number)
    return query_problem("incarnation", "incarnation must be a whole number from 1 to " +
                                            std::to_string(model::incarnation_max) +
                                            ", as in the response to the registration.");
  out = number;
  return std::nullopt;
}

}  // namespace

std::optional<Problem> read_statuses(std::string_view value, Filter& out) {
  for (const std::string_view name : split_at_commas(value)) {
    const auto status = model::parse_status_any_case(without_blanks(name));
    if (!status)
      return query_problem("status",
                           "status must be one of UP, DOWN, STARTING, OUT_OF_SERVICE, UNKNOWN, or several with commas. "
                           "To get all instances, leave it out.");
    out.statuses[static_cast<std::size_t>(*status)] = true;
  }
  out.by_status = true;
  return std::nullopt;
}

Problem unknown_parameter(std::string_view name, std::span<const std::string_view> known) {
  constexpr std::size_t shown_bytes_max = 100;
  std::string detail(name.substr(0, shown_bytes_max));
  detail.append(" is not a known parameter");
  if (const std::string_view near = muster::v1::nearest(name, known); !near.empty()) {
    detail.append("; did you mean ").append(near).append("?");
  } else if (known.empty()) {
    detail.append("; this path has none.");
  } else {
    detail.append("; known parameters are");
    for (const std::string_view other : known) detail.append(" ").append(other);
    detail.append(".");
  }
  return query_problem(name.substr(0, shown_bytes_max), std::move(detail));
}

std::optional<Problem> read_write_options(const Query& query, bool with_incarnation, WriteOptions& out,
                                          bool with_dry_run) {
  const std::array<std::string_view, 3> names{"w", with_dry_run ? "dry_run" : "incarnation", "spare"};
  for (const auto& [name, value] : query) {
    if (name == "w") {
      const std::string_view nodes = without_blanks(value);
      if (nodes != "1" && nodes != "2")
        return query_problem(name, "w must be 1 (any node has the write) or 2 (a second node has it too).");
      out.w = nodes == "2" ? 2 : 1;
    } else if (with_incarnation && name == "incarnation") {
      if (auto problem = read_incarnation(value, out.incarnation)) return problem;
    } else if (with_dry_run && name == "dry_run") {
      if (auto problem = read_either(name, value, "false", "true", out.dry_run)) return problem;
    } else if (with_dry_run && name == "spare") {
      if (auto problem = read_either(name, value, "false", "true", out.spare)) return problem;
    } else {
      return unknown_parameter(name, std::span(names).first(with_dry_run ? 3 : with_incarnation ? 2 : 1));
    }
  }
  return std::nullopt;
}

std::optional<Problem> read_incarnation(const Query& query, std::optional<model::Incarnation>& out) {
  static constexpr std::array<std::string_view, 1> names{"incarnation"};
  for (const auto& [name, value] : query) {
    if (name != names[0]) return unknown_parameter(name, names);
    if (auto problem = read_incarnation(value, out)) return problem;
  }
  return std::nullopt;
}

std::optional<Problem> read_ms(std::string_view name, std::string_view value, int min, int max,
                               std::chrono::milliseconds& out) {
  const auto number = model::parse_number<int>(without_blanks(value));
  if (!number || *number < min || *number > max)
    return query_problem(name, std::string(name) + " must be a whole number from " + std::to_string(min) + " to " +
                                   std::to_string(max) + ": milliseconds, without a unit.");
  out = std::chrono::milliseconds(*number);
  return std::nullopt;
}

std::optional<Problem> read_list_query(const Query& query, ListQuery& list) {
  static constexpr std::array<std::string_view, 4> names{"status", "zone", "meta.KEY", "wait_ms"};
  Filter& out = list.filter;
  for (const auto& [name, value] : query) {
    if (name == "status") {
      if (auto problem = read_statuses(value, out)) return problem;
    } else if (name == "zone") {
      out.zones.push_back(value);
      if (list.warning.empty()) list.warning = comma_warning(name, value, "Repeat the parameter for each zone.");
    } else if (name.starts_with(metadata_prefix) && name.size() > metadata_prefix.size()) {
      out.metadata.emplace_back(name.substr(metadata_prefix.size()), value);
      if (list.warning.empty())
        list.warning = comma_warning("a metadata filter", value, "Request each value on its own.");
    } else if (name == "wait_ms") {
      if (auto problem = read_ms(name, value, 0, wait_ms_max, list.wait.emplace())) return problem;
    } else {
      return unknown_parameter(name, names);
    }
  }
  if (list.wait && out.zones.size() + out.metadata.size() > waiting_values_max)
    return query_problem("wait_ms", "A request with wait_ms can name " + std::to_string(waiting_values_max) +
                                        " zones and metadata entries. Name fewer, and filter the response.");
  return std::nullopt;
}

std::optional<Problem> read_wait(const Query& query, std::optional<std::chrono::milliseconds>& out) {
  static constexpr std::array<std::string_view, 5> names{"wait_ms", "limit", "after", "q", "health"};
  for (const auto& [name, value] : query) {
    if (name != names[0]) return unknown_parameter(name, names);
    if (auto problem = read_ms(name, value, 0, wait_ms_max, out.emplace())) return problem;
  }
  return std::nullopt;
}

std::string_view without_blanks(std::string_view value) {
  return trimmed(value, " \t\r\n");
}

std::vector<std::string_view> split_at_commas(std::string_view value) {
  std::vector<std::string_view> parts;
  for (auto comma = value.find(','); comma != std::string_view::npos; comma = value.find(',')) {
    parts.push_back(value.substr(0, comma));
    value.remove_prefix(comma + 1);
  }
  parts.push_back(value);
  return parts;
}

std::optional<Problem> refusal_of_plain_request(const Exchange& exchange, const Registry& registry) {
  return registry.ready() ? refuse_parameters(exchange.target.query) : not_ready_problem();
}

std::optional<Problem> refuse_parameters(const Query& query) {
  if (query.empty()) return std::nullopt;
  return unknown_parameter(query.front().first, {});
}

std::string_view acknowledged(const WriteOptions& options, const core::Outcome& outcome) {
  if (options.w == 1) return "w=1";
  if (outcome.nodes >= 2) return "w=2";
  return outcome.asked_a_peer ? R"(w=1; requested=2; reason="no peer in time")"
                              : R"(w=1; requested=2; reason="no peers")";
}

}  // namespace muster::api::v1
