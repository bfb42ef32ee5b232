#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <variant>
#include <vector>

#include "server/api/v1/event_query.hpp"

namespace muster::api {
struct JsonList;
}

namespace muster::api::v1 {

inline constexpr std::size_t history_lines_max = 50'000;

/// The parameters of GET /v1/history.
struct HistoryQuery {
  EventQuery events;  ///< the period, the instances, and who asks
  bool with_reserves = false;
  bool only_problems = false;
  std::size_t summary_limit = 100;
  std::size_t episode_limit = 100;
  /// The beginnings of the gaps in which the caller knows that this node has missed nothing.
  std::vector<core::WallMs> complete;
  bool accepts_gzip = false;
};

std::optional<Problem> read_history_query(const Query& query, HistoryQuery& out);

using EncodedHistory = std::variant<std::shared_ptr<const JsonList>, Problem>;
using HistoryDone = std::function<void(const EncodedHistory&)>;
/// Writes the document of GET /v1/history. Calls `done` once, before or after it returns.
using HistoryJson = std::function<void(const HistoryQuery&, const HistoryDone& done)>;

}  // namespace muster::api::v1
