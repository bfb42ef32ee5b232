#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "proto/model/version.hpp"
#include "proto/peer/watchers.hpp"
#include "server/api/v1/watchers_query.hpp"

namespace muster::app {

/// The part of one node in GET /v1/watchers.
struct NodeWatchers {
  enum class State : std::uint8_t { no_answer, unreachable, answered };

  model::Origin origin = {};
  std::string address = {};
  State state = State::no_answer;
  peer::Watchers watchers = {};
};

std::string watchers_document(const api::v1::WatchersQuery& query, const std::vector<NodeWatchers>& nodes);

/// Joins the answers to a query for calls.
api::v1::CollectedCalls collected_calls(const std::vector<NodeWatchers>& nodes);

}  // namespace muster::app
