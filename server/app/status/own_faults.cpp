#include "server/app/status/own_faults.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

#include "config/printable.hpp"
#include "proto/model/sorting.hpp"

namespace muster::app {
namespace {

constexpr std::chrono::seconds sample_period{10};
constexpr std::chrono::seconds rate_window{300};
constexpr std::chrono::seconds burst_window{60};
constexpr std::chrono::seconds snapshot_window{600};
constexpr std::chrono::seconds alarming_lag{1};
/// On a busy cluster, a comparison finds records that differ only because writes are under way.
constexpr std::chrono::seconds difference_patience{60};
/// A node that has just died still counts as reachable, until it has been silent for two seconds.
constexpr std::chrono::seconds relay_patience{3};

}  // namespace

std::vector<peer::Fault> OwnFaults::update(const OwnFacts& own, const ClusterFacts& cluster) {
  if (own.now - samples_.back().at >= sample_period)
    samples_.push_back({own.now, own.access, own.snapshots_failed, own.turned_away});
  while (samples_.size() > 1 && own.now - samples_[1].at >= snapshot_window) samples_.pop_front();
  if (own.turned_away.connections > at_last_connection_.connections) at_last_connection_ = own.turned_away;

  std::vector<peer::Fault> out = own.reported;
  model::stable_sort(out, {}, &peer::Fault::summary);
  add_peers(own.now, cluster, out);
  if (own.behind) {
    out.push_back({"MusterNodeOverloaded", "is overloaded", "more requests arrive than it can serve"});
  } else if (own.loop_lag > alarming_lag) {
    const auto seconds = std::chrono::round<std::chrono::seconds>(own.loop_lag).count();
    out.push_back({"MusterNodeOverloaded", "is slow",
                   "it has delayed requests by " + std::to_string(seconds) + " s in the last minute"});
  }
  if (!own.last_snapshot_failed && own.snapshots_failed > sample_before(own.now, snapshot_window).snapshots_failed)
    out.push_back(
        {"MusterSnapshotsFail", "writes its snapshots again", "this alert ends ten minutes after the last failure"});
  add_requests(own, out);
  add_turned_away(own, out);
  for (peer::Fault& fault : out) fault.detail = config::without_passwords(fault.detail);
  return out;
}

const OwnFaults::Sample& OwnFaults::sample_before(core::Monotonic now, std::chrono::seconds age) const {
  const auto later = std::ranges::find_if(samples_, [&](const Sample& sample) { return now - sample.at < age; });
  return later == samples_.begin() ? *later : *(later - 1);
}

void OwnFaults::add_requests(const OwnFacts& own, std::vector<peer::Fault>& out) const {
  const auto is_frequent = [&](std::size_t reason, std::chrono::seconds window) {
    const std::uint64_t refused = own.access.refused[reason] - sample_before(own.now, window).access.refused[reason];
    return std::cmp_greater(refused, window.count());
  };
  for (std::size_t reason = 0; reason < api::refusal_names.size(); ++reason)
    if (is_frequent(reason, rate_window) || is_frequent(reason, burst_window))
      out.push_back({"MusterRequestsRefused", "refuses more than one request a second",
                     "the reason is " + std::string(api::refusal_names[reason])});
  for (std::size_t kind = 0; kind < api::traffic_names.size(); ++kind)
    if (own.access.throttled[kind] > sample_before(own.now, rate_window).access.throttled[kind])
      out.push_back({"MusterClientsThrottled", "has throttled clients in the last five minutes",
                     "they were over the rate limit of the kind " + std::string(api::traffic_names[kind])});
}

void OwnFaults::add_turned_away(const OwnFacts& own, std::vector<peer::Fault>& out) const {
  const TurnedAway& before = sample_before(own.now, rate_window).turned_away;
  if (own.turned_away.connections > before.connections)
    out.push_back({"MusterNodeFull", "has closed or refused connections in the last five minutes",
                   "it reached " + std::string(at_last_connection_.connection_limit)});
  if (own.turned_away.watchers > before.watchers)
    out.push_back({"MusterNodeFull", "has refused watchers in the last five minutes",
                   "it reached " + std::string(own.turned_away.watcher_limit)});
}

void OwnFaults::add_peers(core::Monotonic now, const ClusterFacts& cluster, std::vector<peer::Fault>& out) {
  if (cluster.isolated)
    out.push_back(
        {"MusterNodeIsolated", "is isolated", "it reaches less than half of the other nodes, so its lists may be old"});
  const auto differed = std::exchange(differing_since_, {});
  const auto relayed = std::exchange(relayed_since_, {});
  const auto note_since = [now](auto& current, const auto& earlier, const std::string& address) {
    const auto known = earlier.find(address);
    return current[address] = known == earlier.end() ? now : known->second;
  };
  for (const core::PeerView& peer : cluster.peers) {
    if (peer.reach == core::Reach::relayed && now - note_since(relayed_since_, relayed, peer.address) >= relay_patience)
      out.push_back(
          {"MusterLinkMissing", "has no direct link to " + peer.address, "messages arrive only through other nodes"});
    if (!peer.linked || peer.equal || !peer.comparison || peer.comparison->differing == 0) continue;
    if (now - note_since(differing_since_, differed, peer.address) >= difference_patience)
      out.push_back({"MusterRegistriesDiffer", "has another registry than " + peer.address,
                     "records that differed at the last comparison: " + std::to_string(peer.comparison->differing)});
  }
}

}  // namespace muster::app
