#include "server/app/cluster/release_links.hpp"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <ranges>

#include "proto/peer/caller_report.hpp"

namespace muster::app {

void ReleaseLinks::link_up(const model::Origin& peer, const std::string& address, bool knows_splits) {
  linked_.insert(peer);
  if (knows_splits)
    too_old_.erase(address);
  else
    too_old_[address] = peer;
}

void ReleaseLinks::link_down(const model::Origin& peer) {
  linked_.erase(peer);
}

void ReleaseLinks::pass_on(const model::CallerReport& report) {
  constexpr std::size_t busy_bytes = std::size_t{1} << 20;
  const auto message = std::make_shared<const std::string>(peer::encode_caller_report(report));
  for (const model::Origin& peer : linked_)
    if (peers_.queued(peer) < busy_bytes && !std::ranges::contains(too_old_ | std::views::values, peer))
      peers_.send(peer, message);
}

std::string ReleaseLinks::node_without_splits(const std::function<bool(const std::string&)>& is_listed) const {
  for (const auto& [address, peer] : too_old_)
    if (linked_.contains(peer) || is_listed(address)) return address;
  return {};
}

}  // namespace muster::app
