#include "server/api/v1/history_query.hpp"

#include <algorithm>
#include <array>
#include <ranges>

#include "proto/v1/gaps.hpp"
#include "proto/v1/read_time.hpp"
#include "server/api/v1/parameters.hpp"

namespace muster::api::v1 {
namespace {

using muster::v1::complete_gaps_max;

constexpr std::array<std::string_view, 11> history_parameters{"since",         "until",         "service",  "id",
                                                              "address",       "host",          "reserves", "problems",
                                                              "summary_limit", "episode_limit", "complete"};

std::optional<Problem> read_line_limit(const std::string& name, std::string_view value, std::size_t& out) {
  const auto number = whole_number(value, 0, history_lines_max);
  if (!number)
    return query_problem(name, name + " must be a whole number from 0 to " + std::to_string(history_lines_max) + ".");
  out = *number;
  return std::nullopt;
}

std::optional<Problem> read_complete_gaps(const std::string& name, std::string_view value,
                                          std::vector<core::WallMs>& out) {
  for (const auto part : std::views::split(value, ',')) {
    const auto time = muster::v1::read_rfc3339(without_blanks(std::string_view(part)));
    if (!time || out.size() == complete_gaps_max) {
      return query_problem(name, name + " must be a list of up to " + std::to_string(complete_gaps_max) +
                                     " times, each the `from` of a gap, with commas between them.");
    }
    out.push_back(*time);
  }
  return std::nullopt;
}

std::optional<Problem> read_history_parameter(const std::string& name, const std::string& value, HistoryQuery& out) {
  if (name == "reserves") return read_either(name, value, "false", "true", out.with_reserves);
  if (name == "problems") return read_either(name, value, "false", "true", out.only_problems);
  if (name == "summary_limit") return read_line_limit(name, value, out.summary_limit);
  if (name == "episode_limit") return read_line_limit(name, value, out.episode_limit);
  if (name == "complete") return read_complete_gaps(name, value, out.complete);
  if (std::ranges::contains(history_parameters, name)) return read_event_parameter(name, value, out.events);
  return unknown_parameter(name, history_parameters);
}

}  // namespace

std::optional<Problem> read_history_query(const Query& query, HistoryQuery& out) {
  const auto read = [&](const std::string& name, const std::string& value) {
    return read_history_parameter(name, value, out);
  };
  if (auto problem = read_each_once(query, read)) return problem;
  if (const EventQuery& events = out.events; events.since_ms && events.until_ms && *events.since_ms >= *events.until_ms)
    return query_problem("since", "since must be earlier than until.");
  return std::nullopt;
}

}  // namespace muster::api::v1
