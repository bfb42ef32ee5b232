#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "proto/model/limits.hpp"
#include "server/api/common/registry.hpp"
#include "server/api/v1/exchange.hpp"
#include "server/api/v1/watch_content.hpp"
#include "server/api/watch/watch_topics.hpp"

namespace muster::api::v1 {

/// What a client does without, by its header `Muster-Omit`.
struct Omitted {
  bool idle_ids = false;  ///< most signs of life are a comment instead of a cursor
  bool not_up = false;    ///< a changed instance that is not UP is sent as removed
};

/// The parameters of GET /v1/watch, and its headers.
struct WatchQuery {
  WatchNames names;
  std::chrono::milliseconds alive{15'000};  ///< how often to send a sign of life
  std::string cursor;                       ///< empty if the client has nothing yet
  core::Position position;                  ///< of the cursor
  std::uint64_t caught_up = 0;              ///< the revision at which this node had all of that; 0 until then
  std::string warning;                      ///< for the head of the response
  HeldLists held;                           ///< from `Muster-Resume`; without addresses, it does not count
  Omitted omitted;
};

/// `names_max` limits services and VIP addresses together.
std::optional<Problem> read_watch_query(const Exchange& exchange, const Registry& registry,
                                        const model::InstanceLimits& limits, std::size_t names_max, WatchQuery& out);

}  // namespace muster::api::v1
