#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "server/api/access/access.hpp"
#include "server/api/eureka/eureka_api.hpp"
#include "server/api/http/counted_api.hpp"
#include "server/api/v1/watches.hpp"
#include "server/net/io/limits.hpp"

namespace muster::app {

/// How busy a node is at one moment, and what it has turned away since its start.
struct Load {
  net::Stats net;
  std::string_view connection_limit = {};  ///< the name of what limits the connections now
  std::vector<std::pair<std::string_view, api::CountedApi::Counts>> apis;
  api::WatchCounts watches;
  api::AccessCounts access;
  std::uint64_t clients_sent_away = 0;
  api::eureka::ReaderCounts eureka_readers = {};
  std::chrono::microseconds loop_lag{0};
};

using LoadSource = std::function<Load()>;

}  // namespace muster::app
