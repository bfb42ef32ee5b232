#include "server/api/v1/watch_content.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace muster::api::v1 {
namespace {

bool has_topic(std::span<WatchTopic* const> topics, std::string_view name) {
  const auto place =
      std::partition_point(topics.begin(), topics.end(), [&](const WatchTopic* topic) { return topic->name < name; });
  return place != topics.end() && (*place)->name == name;
}

std::span<WatchTopic* const> topics_of_kind(const FollowedTopics& topics, WatchTopic::Kind kind) {
  const auto begin = std::partition_point(topics.begin(), topics.end(), [&](auto* each) { return each->kind < kind; });
  return {begin, std::partition_point(begin, topics.end(), [&](auto* each) { return each->kind == kind; })};
}

WatchUpdate unrestricted(core::Update update) {
  return {std::move(update), 0, Selector()};
}

}  // namespace

const Selector& WatchUpdate::selector_of(std::size_t list) const {
  static const Selector all;
  return list + vip_lists < lists.size() ? all : by_vip;
}

WatchContent::WatchContent(const core::Node& core, const FollowedTopics& topics, ServiceFilter readable)
    : core_(core),
      readable_(std::move(readable)),
      services_(topics_of_kind(topics, WatchTopic::Kind::service)),
      vips_(topics_of_kind(topics, WatchTopic::Kind::vip)) {}

core::FollowedServices WatchContent::service_names() const {
  core::FollowedServices names;
  names.reserve(services_.size());
  for (const WatchTopic* topic : services_) names.emplace_back(topic->name);
  return names;
}

bool WatchContent::has_reserves() const {
  if (!core_.has_reserves()) return false;
  return services_.empty() || follows_vips() ||
         std::ranges::any_of(services_, [this](const WatchTopic* topic) { return core_.has_reserves(topic->name); });
}

Selector WatchContent::vip_selector() const {
  Filter filter;
  for (const WatchTopic* topic : vips_) filter.vips.emplace_back(topic->name);
  return Selector(filter);
}

WatchUpdate WatchContent::readable_lists() const {
  WatchUpdate out;
  if (names_nothing())
    for (const core::ServiceSummary& summary : core::in_order(*readable_.select(core_.services())))
      out.lists.push_back(core_.service(*summary.name));
  for (const WatchTopic* topic : services_) {
    if (out.lists.emplace_back(readable_.shows(topic->name) ? core_.service(topic->name) : nullptr)) continue;
    const auto empty = std::make_shared<core::ServiceView>();
    empty->name = topic->name;
    empty->revision = core_.revision();
    out.lists.back() = empty;
  }
  return out;
}

WatchUpdate WatchContent::everything() const {
  WatchUpdate out;
  if (is_filtered())
    out = readable_lists();
  else if (follows_all() || !services_.empty())
    out = unrestricted(core_.everything(service_names()));
  out.revision = core_.revision();
  out.complete = true;
  std::set<std::string> by_vip;
  for (const WatchTopic* vip : vips_)
    for (std::string& service : core_.services_of_vip_key(vip->name))
      if (!has_topic(services_, service) && readable_.shows(service)) by_vip.insert(std::move(service));
  for (const std::string& service : by_vip) out.lists.push_back(core_.service(service));
  out.vip_lists = by_vip.size();
  out.by_vip = vip_selector();
  return out;
}

WatchUpdate WatchContent::since(const WatchProgress& progress) const {
  if (follows_all()) return unrestricted(core_.update({}, progress.revision));
  if (names_nothing()) {
    core::Update update = core_.update({}, progress.revision);
    if (update.complete) return everything();
    std::erase_if(update.changes, [this](const auto& change) { return !readable_.shows(*change.entry->service); });
    return unrestricted(std::move(update));
  }
  if (std::any_of(vips_.begin(), vips_.end(), [&](const WatchTopic* vip) { return vip->known_since > progress.whole; }))
    return everything();
  core::FollowedServices changed;
  for (const WatchTopic* topic : services_)
    if (topic->changed > progress.revision && readable_.shows(topic->name)) changed.emplace_back(topic->name);
  WatchUpdate out;
  if (!changed.empty()) out = unrestricted(core_.update(changed, progress.revision));
  out.revision = core_.revision();
  add_vip_changes(progress, out);
  return out;
}

WatchUpdate WatchContent::since(const core::Position& position) const {
  return vips_.empty() && !is_filtered() ? unrestricted(core_.update(service_names(), position)) : everything();
}

/// An instance that has lost its address since the cursor is in a service that the reader names. One that has gained it
/// is in a service that has the address now. So the changes of both kinds of services are all that the reader lacks.
WatchUpdate WatchContent::since(const core::Position& position, const HeldLists& held) const {
  const auto is_followed = [this](const std::string& vip) { return has_topic(vips_, vip); };
  if (!services_.empty() || is_filtered() || has_reserves() || !std::ranges::all_of(held.vips, is_followed))
    return everything();
  std::set<std::string> services(held.services.begin(), held.services.end());
  std::set<std::string> listed;
  for (const WatchTopic* vip : vips_) {
    const bool is_held = std::binary_search(held.vips.begin(), held.vips.end(), vip->name);
    for (const std::string& service : core_.services_of_vip_key(vip->name)) {
      services.insert(service);
      if (!is_held) listed.insert(service);
    }
  }
  if (services.empty()) return everything();  // to the core, no names mean all services
  core::Position start = position;
  start.new_services.assign(listed.begin(), listed.end());
  WatchUpdate out = unrestricted(core_.update(core::FollowedServices(services.begin(), services.end()), start));
  if (out.complete) return everything();
  out.vip_lists = out.lists.size();
  out.by_vip = vip_selector();
  for (core::InstanceChange& change : out.changes) change.removed = !has_vip(change);
  return out;
}

bool WatchContent::has_vip(const core::InstanceChange& change) const {
  if (change.removed) return false;
  const std::vector<std::string> vips = vips_of(change.entry->record.registration->payload);
  return std::any_of(vips.begin(), vips.end(), [this](const std::string& vip) { return has_topic(vips_, vip); });
}

/// The core has only the last change of an instance, which does not show whether it had a VIP address before. So if any
/// instance of a service has left, all its changed instances without the address are sent as removed.
void WatchContent::add_vip_changes(const WatchProgress& progress, WatchUpdate& update) const {
  std::map<std::string_view, bool> has_leavers;  // by service
  for (const WatchTopic* vip : vips_) {
    if (vip->changed <= progress.whole) continue;
    for (const auto& [service, last] : vip->services)
      if (last.changed > progress.whole && !has_topic(services_, service) && readable_.shows(service))
        has_leavers[service] |= last.left > progress.whole;
  }
  if (has_leavers.empty()) return;
  core::FollowedServices changed;
  for (const auto& [service, left] : has_leavers) changed.emplace_back(service);
  core::Update all = core_.update(changed, progress.revision);
  update.lists.insert(update.lists.end(), all.lists.begin(), all.lists.end());
  update.vip_lists = all.lists.size();
  if (update.vip_lists > 0) update.by_vip = vip_selector();
  const auto by_name = std::ssize(update.changes);
  for (core::InstanceChange& change : all.changes) {
    change.removed = !has_vip(change);
    if (!change.removed || has_leavers[*change.entry->service]) update.changes.push_back(std::move(change));
  }
  std::inplace_merge(update.changes.begin(), update.changes.begin() + by_name, update.changes.end(),
                     [](const auto& a, const auto& b) { return a.revision < b.revision; });
}

}  // namespace muster::api::v1
