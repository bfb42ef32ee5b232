#include "server/api/v1/watcher_list.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <unordered_map>

#include "server/api/watch/watch_schedule.hpp"

namespace muster::api::v1 {
namespace {

/// Counts all watchers, and keeps the first rows. Copies no text before the end.
class WatcherTally {
 public:
  using RowClient = std::tuple<std::string_view, std::string_view, std::string_view>;

  explicit WatcherTally(std::size_t limit) : limit_(limit) {}

  void add(const WatchClientView& client, peer::WatchKind kind, peer::WatchVia via, ClientStreams streams) {
    const auto& [identity, address, agent, own_names] = client;
    identities_[identity] += streams.count;
    const RowKey key(RowClient(identity, address, agent), kind, via);
    if (truncated_ && (rows_.empty() || rows_.rbegin()->first < key)) return;
    ClientStreams& row = rows_.try_emplace(key, ClientStreams{0, streams.since_ms}).first->second;
    row = {row.count + streams.count, std::min(row.since_ms, streams.since_ms)};
    if (rows_.size() <= limit_) return;
    rows_.erase(std::prev(rows_.end()));
    truncated_ = true;
  }

  peer::Watchers result() const {
    peer::Watchers out;
    out.truncated = truncated_;
    for (const auto& [key, row] : rows_) {
      const auto& [client, kind, via] = key;
      const auto& [identity, address, agent] = client;
      out.rows.push_back(
          {std::string(identity), std::string(address), std::string(agent), kind, via, row.count, row.since_ms});
    }
    for (const auto& [identity, count] : identities_) {
      out.identities.emplace_back(identity, count);
      out.total += count;
    }
    keep_largest(out.identities);
    return out;
  }

 private:
  using RowKey = std::tuple<RowClient, peer::WatchKind, peer::WatchVia>;

  std::size_t limit_;
  std::map<RowKey, ClientStreams> rows_;
  std::unordered_map<std::string_view, std::uint64_t> identities_;
  bool truncated_ = false;
};

/// Returns the watched VIP addresses that an instance of the service has. Visits the watched addresses or the
/// instances, whichever are fewer.
std::set<const WatchTopic*> watched_vips_of(std::string_view service, const WatchTopics& topics,
                                            const core::Node& core) {
  std::set<const WatchTopic*> out;
  const core::ServiceViewPtr view = core.service(service);
  if (!view) return out;
  const WatchTopics::ByName& vips = topics.of(WatchTopic::Kind::vip);
  if (vips.size() <= view->size) {
    for (const auto& [vip, topic] : vips)
      if (std::ranges::binary_search(core.services_of_vip_key(vip), view->name)) out.insert(&topic);
    return out;
  }
  view->for_each([&](const core::EntryPtr& entry) {
    for (const std::string& vip : vips_of(entry->record.registration->payload))
      if (const auto found = vips.find(vip); found != vips.end()) out.insert(&found->second);
  });
  return out;
}

}  // namespace

void keep_largest(peer::WatcherIdentities& identities) {
  const std::size_t kept = std::min(identities.size(), peer::watcher_identities_max);
  std::partial_sort(
      identities.begin(), identities.begin() + static_cast<std::ptrdiff_t>(kept), identities.end(),
      [](const auto& a, const auto& b) { return std::tie(b.second, a.first) < std::tie(a.second, b.first); });
  identities.resize(kept);
}

peer::Watchers join_watchers(const peer::Watchers& listed, const peer::Watchers& more, std::size_t limit) {
  WatcherTally tally(limit);
  for (const peer::Watchers* each : {&listed, &more})
    for (const peer::WatcherRow& row : each->rows)
      tally.add({row.identity, row.address, row.client, std::string_view()}, row.kind, row.via,
                {row.count, row.since_ms});
  peer::Watchers out = tally.result();
  out.truncated = out.truncated || listed.truncated || more.truncated;
  // `listed` also counts watchers that it has no rows for.
  out.total = listed.total;
  std::map<std::string, std::uint64_t> identities(listed.identities.begin(), listed.identities.end());
  for (const peer::WatcherRow& row : more.rows) {
    out.total += row.count;
    identities[row.identity] += row.count;
  }
  out.identities.assign(identities.begin(), identities.end());
  keep_largest(out.identities);
  return out;
}

peer::Watchers list_watchers(std::string_view service, std::size_t limit, const WatchTopics& topics,
                             const RecentPolls& polls, const Registry& registry) {
  WatcherTally tally(limit);
  boost::unordered_flat_set<const WatchGroup*> counted;  // a stream may name the service and its VIP addresses
  // Our libraries poll before their stream begins. That is one watcher, and not two.
  std::set<WatcherTally::RowClient> streaming_libraries;
  const auto add_streams = [&](const WatchTopic& topic, peer::WatchVia via) {
    for (const WatchGroup* group : topic.groups) {
      if (!group->readable.shows(service) || !counted.insert(group).second) continue;
      for (const auto& [client, streams] : group->streams) {
        tally.add(client, peer::WatchKind::stream, via, streams);
        const auto& [identity, address, agent, own_names] = client;
        if (agent.starts_with("muster-")) streaming_libraries.emplace(identity, address, agent);
      }
    }
  };
  const WatchTopics::ByName& services = topics.of(WatchTopic::Kind::service);
  if (const auto named = services.find(service); named != services.end())
    add_streams(named->second, peer::WatchVia::service);
  for (const WatchTopic* vip : watched_vips_of(service, topics, registry.core()))
    add_streams(*vip, peer::WatchVia::vip);
  for (const auto& [name, all] : topics.of(WatchTopic::Kind::all)) add_streams(all, peer::WatchVia::all);

  const core::Monotonic now = registry.monotonic();
  polls.for_each(service, now, [&](const WatchClientView& client, const RecentPolls::Poll& poll) {
    const auto& [identity, address, agent, own_names] = client;
    if (streaming_libraries.contains({identity, address, agent})) return;
    tally.add(client, poll.waits ? peer::WatchKind::long_poll : peer::WatchKind::poll, peer::WatchVia::service,
              {1, poll.since_ms});
  });
  peer::Watchers out = tally.result();
  out.truncated = out.truncated || polls.overflows(now);
  return out;
}

}  // namespace muster::api::v1
