#include "server/app/cluster/empty_start.hpp"

#include <algorithm>

namespace muster::app {
namespace {

/// A node with another secret, or of an old release, runs and says nothing about its data. Other refusals may come from
/// any server.
bool may_hide_data(const net::PeerEndpointStatus& endpoint) {
  if (endpoint.state == net::PeerState::refused)
    return endpoint.end_cause == net::EndCause::secret_refused || endpoint.end_cause == net::EndCause::release_refused;
  return endpoint.end_cause != net::EndCause::connection_refused;
}

}  // namespace

AbsentPeers absent_peers(const net::PeersStatus& status) {
  AbsentPeers out;
  const auto add = [&](const net::PeerEndpointStatus& endpoint) {
    if (endpoint.state == net::PeerState::connected || endpoint.state == net::PeerState::ourselves) return;
    // A node that cannot be dialed may have dialed this one.
    if (std::ranges::count(status.links, endpoint.endpoint, &net::PeerLinkStatus::address) > 0) return;
    if (!may_hide_data(endpoint)) {
      out.some_are_gone = true;
    } else if (std::ranges::count(out.silent, endpoint.endpoint) == 0) {
      out.silent.push_back(endpoint.endpoint);
      if (endpoint.end_cause == net::EndCause::connection_closed) out.closing.push_back(endpoint.endpoint);
    }
  };
  for (const net::PeerAddressStatus& address : status.addresses) {
    std::ranges::for_each(address.endpoints, add);
    if (address.state != net::PeerState::unresolved) continue;
    if (address.reason.empty())
      out.silent.push_back(address.address);  // its first look-up has not ended
    else
      out.some_are_gone = true;
  }
  std::ranges::for_each(status.discovered, add);
  return out;
}

void EmptyStart::update(const View& view) {
  if (!mark_) return;
  awaited_ = view.absent.silent;
  bool evidence = view.saw_sign;
  bool peer_misses_one = false, has_copied_a_peer = false;
  for (const LinkedPeer& linked : view.linked) {
    const std::optional<peer::DataReport>& said = linked.report;
    if (!said || !linked.copied) awaited_.push_back(linked.address);
    if (!said) continue;
    if (said->has_data && linked.copied) return end();
    has_copied_a_peer = has_copied_a_peer || linked.copied;
    evidence = evidence || said->has_evidence;
    peer_misses_one = peer_misses_one || said->misses_peer;
  }
  if (evidence && (!view.refill_complete || view.since_start < evidence_time)) mark_->has_evidence = true;
  if (view.serves_reads && has_copied_a_peer && !mark_->has_evidence) return end();
  if (view.serves_reads && mark_->never_ready) {
    // Behind a balancer that closes connections until a node is ready, the first nodes would wait for ever.
    is_alone_ = !std::ranges::all_of(
        awaited_, [&](const std::string& one) { return std::ranges::contains(view.absent.closing, one); });
    mark_->never_ready = waits();
  }
  const bool has_met_all = !view.linked.empty() && !view.absent.some_are_gone;
  if (!awaited_.empty() || peer_misses_one)
    last_missed_ = view.since_start;
  else if (has_met_all || view.since_start - last_missed_ >= return_time)
    end();
}

void EmptyStart::end() {
  mark_.reset();
  awaited_.clear();
}

}  // namespace muster::app
