#include "server/net/peers/links.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace muster::net {

LinkEntry& Links::add(LinkEntry entry) {
  const PeerLink* const key = entry.link.get();
  return links_[key] = std::move(entry);
}

LinkEntry Links::remove(const PeerLink& link) {
  const auto place = links_.find(&link);
  LinkEntry out = std::move(place->second);
  links_.erase(place);
  const auto found = up_.find(link.other().origin.node);
  if (found != up_.end() && found->second.get() == &link) up_.erase(found);
  return out;
}

std::vector<LinkPtr> Links::clear() {
  std::vector<LinkPtr> out = all();
  up_.clear();
  links_.clear();
  return out;
}

std::vector<LinkPtr> Links::all() const {
  std::vector<LinkPtr> out;
  for (const auto& [place, entry] : links_) out.push_back(entry.link);
  return out;
}

PeerLink* Links::up(std::uint64_t node) const {
  const auto found = up_.find(node);
  return found == up_.end() ? nullptr : found->second.get();
}

PeerLink* Links::up(model::Origin origin) const {
  PeerLink* const link = up(origin.node);
  return link && link->other().origin == origin ? link : nullptr;
}

std::size_t Links::accepted_and_up() const {
  return static_cast<std::size_t>(
      std::count_if(up_.begin(), up_.end(), [](const auto& item) { return !item.second->dialed(); }));
}

std::vector<std::string> Links::addresses(std::size_t max) const {
  std::vector<std::string> out;
  for (const auto& [node, link] : up_)
    if (!link->other().endpoint.empty() && out.size() < max) out.push_back(link->other().endpoint);
  return out;
}

std::optional<LinkRefusal> Links::check(const PeerLink& link, bool may_replace) const {
  const LinkRefusal one_is_enough{RefusalCause::other, linked_already, EndCause::linked_already};
  const model::Origin other = link.other().origin;
  if (const PeerLink* const present = up(other.node)) {
    const std::uint64_t boot = present->other().origin.boot;
    if (boot > other.boot) return LinkRefusal{RefusalCause::copy, "a newer boot of this node is linked already"};
    if (boot < other.boot && present->silent_for() < alive_)
      return LinkRefusal{RefusalCause::copy, "a node with its id runs already: one data_dir is a copy of the other's"};
    // If one node has dialed twice, it has lost the older link, or it would not have dialed again. So the accepting
    // side keeps the newer link. The dialing side keeps the older one, which it knows to be alive.
    const bool stays = present->dialed() == link.dialed() ? link.dialed() : !wins(link);
    if (boot == other.boot && (stays || !may_replace)) return one_is_enough;
  }
  for (const auto& [place, one] : links_) {
    if (!one.promised || one.link->up() || one.link->other().origin != other) continue;
    if (one.link->dialed() == link.dialed() ? link.dialed() : !wins(link)) return one_is_enough;
  }
  return std::nullopt;
}

/// Chooses the connection that has waited for longest, since a real node completes its handshake within milliseconds.
/// Connections from unlisted addresses are chosen first, then those from the listed address with the most connections.
Links::Room Links::room_for(const boost::asio::ip::address& from, bool listed) const {
  std::map<boost::asio::ip::address, std::size_t> waiting;
  std::size_t all = 0;
  const auto waits = [](const LinkEntry& entry) { return !entry.dialed && !entry.link->up(); };
  for (const auto& [place, entry] : links_) {
    if (!waits(entry)) continue;
    ++all;
    ++waiting[entry.from];
  }
  const bool too_many_of_one = !listed && waiting[from] >= waiting_of_stranger_max;
  if (!too_many_of_one && all < waiting_max) return {};
  const auto rank = [&](const LinkEntry& entry) {
    const std::size_t of_address = entry.listed ? waiting[entry.from] : 0;
    return std::tuple(entry.listed, entry.promised, waiting_max - std::min(of_address, waiting_max), entry.number);
  };
  const LinkEntry* first = nullptr;
  for (const auto& [place, entry] : links_) {
    if (!waits(entry) || (too_many_of_one && entry.from != from)) continue;
    if (!first || rank(entry) < rank(*first)) first = &entry;
  }
  if (!first || (first->listed && !listed)) return {false, nullptr};
  return {true, first->link.get()};
}

}  // namespace muster::net
