#include "server/api/watch/watch_topics.hpp"

#include <algorithm>

namespace muster::api {
namespace {

void forget_older_half(WatchTopic& vip) {
  std::vector<std::uint64_t> revisions;
  revisions.reserve(vip.services.size());
  for (const auto& [service, changes] : vip.services) revisions.push_back(changes.changed);
  const auto middle = revisions.begin() + std::ssize(revisions) / 2;
  std::nth_element(revisions.begin(), middle, revisions.end());
  vip.known_since = *middle;
  std::erase_if(vip.services, [&](const auto& item) { return item.second.changed <= vip.known_since; });
}

}  // namespace

std::vector<std::string> vips_of(const model::Payload& packed) {
  const model::PayloadView payload = model::unpacked(*packed);
  return core::vip_keys(payload);
}

FollowedTopics WatchTopics::find_or_add(const WatchNames& names, std::uint64_t revision) {
  FollowedTopics out;
  out.reserve(names.services.size() + names.vips.size());
  const auto add = [&](WatchTopic::Kind kind, const std::string& name) {
    const auto [place, is_new] = of(kind).try_emplace(name);
    WatchTopic& topic = place->second;
    out.push_back(&topic);
    if (!is_new) return;
    topic.kind = kind;
    topic.name = place->first;
    topic.changed = topic.known_since = revision;
  };
  if (names.service_names) add(WatchTopic::Kind::service_names, {});
  for (const std::string& service : names.services) add(WatchTopic::Kind::service, service);
  for (const std::string& vip : names.vips) add(WatchTopic::Kind::vip, vip);
  if (out.empty()) add(WatchTopic::Kind::all, {});
  return out;
}

void WatchTopics::leave(WatchTopic& topic, WatchGroup* group) {
  topic.groups.erase(group);
  if (topic.groups.size() < topic.groups.bucket_count() / 8) topic.groups.rehash(0);
  if (!topic.groups.empty()) return;
  if (topic.due) std::erase(changed_, &topic);
  ByName& topics = of(topic.kind);
  topics.erase(topics.find(topic.name));
}

bool WatchTopics::has_room(const WatchNames& names, std::size_t names_max, const core::Node& core) const {
  const ByName& services = of(WatchTopic::Kind::service);
  const ByName& vips = of(WatchTopic::Kind::vip);
  std::size_t count = services.size() + vips.size();
  if (count + names.services.size() + names.vips.size() <= names_max) return true;
  for (const std::string& name : names.services)
    if (!services.contains(name) && !core.service(name) && ++count > names_max) return false;
  for (const std::string& name : names.vips)
    if (!vips.contains(name) && core.services_of_vip_key(name).empty() && ++count > names_max) return false;
  return true;
}

void WatchTopics::note(const core::Change& change) {
  const core::Entry& entry = *change.entry;
  note(WatchTopic::Kind::all, {}, change.revision);
  note(WatchTopic::Kind::service, *entry.service, change.revision);
  if (change.alters_service_names) note(WatchTopic::Kind::service_names, {}, change.revision);
  if (of(WatchTopic::Kind::vip).empty()) return;
  std::vector<std::string> present;
  if (entry.action != core::Action::deleted) present = vips_of(entry.record.registration->payload);
  for (const std::string& vip : present) note_vip(vip, change, /*left=*/false);
  if (!change.earlier) return;
  for (const std::string& vip : vips_of(change.earlier->record.registration->payload))
    if (!std::binary_search(present.begin(), present.end(), vip)) note_vip(vip, change, /*left=*/true);
}

/// Returns null if nobody follows this.
WatchTopic* WatchTopics::note(WatchTopic::Kind kind, std::string_view name, std::uint64_t revision) {
  if (of(kind).empty()) return nullptr;
  const auto place = of(kind).find(name);
  if (place == of(kind).end()) return nullptr;
  WatchTopic& topic = place->second;
  topic.changed = std::max(topic.changed, revision);
  if (!std::exchange(topic.due, true)) changed_.push_back(&topic);
  return &topic;
}

void WatchTopics::note_vip(std::string_view vip, const core::Change& change, bool left) {
  WatchTopic* const topic = note(WatchTopic::Kind::vip, vip, change.revision);
  if (!topic) return;
  WatchTopic::VipChanges& changes = topic->services[*change.entry->service];
  changes.changed = change.revision;
  if (left) changes.left = change.revision;
  if (topic->services.size() > vip_services_max) forget_older_half(*topic);
}

std::vector<WatchTopic*> WatchTopics::take_changed(const std::function<bool(const WatchTopic&)>& wanted) {
  std::vector<WatchTopic*> taken;
  for (WatchTopic* topic : std::exchange(changed_, {})) {
    topic->due = !wanted(*topic);
    (topic->due ? changed_ : taken).push_back(topic);
  }
  return taken;
}

}  // namespace muster::api
