#pragma once

#include <cstddef>
#include <string_view>

#include "proto/peer/watchers.hpp"
#include "server/api/common/registry.hpp"
#include "server/api/watch/watch_clients.hpp"
#include "server/api/watch/watch_topics.hpp"

namespace muster::api::v1 {

/// Lists the watchers of a service at this node, with at most `limit` rows. Visits only those of this service.
peer::Watchers list_watchers(std::string_view service, std::size_t limit, const WatchTopics& topics,
                             const RecentPolls& polls, const Registry& registry);

/// Adds the rows of `more` to a list of at most `limit` rows.
peer::Watchers join_watchers(const peer::Watchers& listed, const peer::Watchers& more, std::size_t limit);

/// Orders identities by their number of watchers, and drops those beyond the limit.
void keep_largest(peer::WatcherIdentities& identities);

}  // namespace muster::api::v1
