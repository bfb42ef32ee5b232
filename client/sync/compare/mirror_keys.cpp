// The part of the mirror that turns keys of the other registry into the state of services.
#include <algorithm>

#include "client/sync/compare/mirror.hpp"
#include "client/sync/compare/reading.hpp"
#include "client/sync/entry_layout.hpp"
#include "proto/model/ip_address.hpp"
#include "proto/model/service_name.hpp"

namespace muster::sync {
namespace {

Item item_without_port(const std::string& value) {
  Item item{.entry = EntryLayout::unclear_original(value)};
  if (const auto ip = model::parse_ip_address(item.entry.host)) item.entry.host = model::to_string(*ip);
  return item;
}

}  // namespace

void Mirror::other_listed(std::map<std::string, std::string> records, bool data_lost) {
  for (const auto& keys : {keys_of(service_of_key_), keys_of(unreadable_), keys_of(lists_),
                           keys_of(service_of_obstacle_), keys_of(service_of_folder_), keys_of(service_of_damaged_)}) {
    for (const std::string& key : keys) {
      if (records.contains(key)) continue;
      if (data_lost || hidden_.hides(key)) lose_sight(key);
      set_other(key, std::nullopt, std::nullopt);
    }
  }
  while (!records.empty()) {
    auto record = records.extract(records.begin());
    set_other(record.key(), std::move(record.mapped()), std::nullopt);
  }
  needs_list_ = has_requested_list_ = false;
  for (auto& [name, service] : services_)
    if (service.pacers.muster.source_listed()) queue_unsettled(name);
}

void Mirror::set_scope(std::string scope, std::map<std::string, std::string> records) {
  other_listed({}, /*data_lost=*/true);
  for (auto& [name, service] : services_) service.state.lost.other.clear();  // they only move to other services
  scope_ = std::move(scope);
  other_listed(std::move(records));
}

void Mirror::lose_sight(const std::string& key) {
  const auto service = service_of_key_.extract(key);
  if (!service) return;
  ServiceState& state = services_.at(service.mapped()).state;
  const std::string address = address_of(state.items.other.at(key).entry);
  set(Side::other, service.mapped(), key, std::nullopt, std::nullopt);
  state.ended.other.erase(address);
}

std::vector<std::string> Mirror::services_named(const std::string& name) const {
  const bool is_prefix = name.ends_with('*');
  const std::string start = model::service_key(scope_) + name.substr(0, name.size() - (is_prefix ? 1 : 0));
  std::vector<std::string> names;
  for (auto one = services_.lower_bound(start); one != services_.end(); ++one) {
    if (is_prefix ? !one->first.starts_with(start) : one->first != start) break;
    names.push_back(one->first);
  }
  return names;
}

void Mirror::other_hidden(const std::set<std::string>& keys, const std::string& why, Time now) {
  why_hidden_ = why;
  const auto before = hidden_.services_by_key();
  for (const std::string& key : hidden_.set(keys, now)) {
    warn_(std::string("skipped ").append(key).append(": ").append(why));
    lose_sight(key);
  }
  std::set<std::string> names;
  for (const auto* services : {&before, &hidden_.services_by_key()})
    for (const auto& [key, of_key] : *services) names.insert(of_key.begin(), of_key.end());
  for (const std::string& name : names)
    for (const std::string& service : services_named(name)) queue(service);
}

Time Mirror::give_up_hidden(std::chrono::milliseconds limit, Time now) {
  for (const std::string& name : hidden_.give_up(now - limit)) {
    warn_("cannot read all of " + name + " for longer than --unreachable-limit, so the copies of the rest end");
    for (const std::string& service : services_named(name)) {
      mark_outdated(Side::muster, services_.at(service));
      queue(service);
    }
  }
  const Time first = hidden_.hidden_since();
  return first == Time::max() ? first : first + limit;
}

std::string Mirror::hidden_service_key() const {
  const auto has = [this](Side side, const std::string& name) {
    return std::ranges::any_of(services_named(name), [&](const std::string& service) {
      return has_original_item(services_.at(service).state.items[side]);
    });
  };
  for (const auto& [key, names] : hidden_.services_by_key()) {
    if (names.empty() || std::ranges::any_of(names, [&](const auto& name) { return has(Side::other, name); })) continue;
    if (link_.writes.muster || std::ranges::any_of(names, [&](const auto& name) { return has(Side::muster, name); }))
      return key;
  }
  return {};
}

std::size_t Mirror::skipped(Side side) const {
  return skipped_[side] + (side == Side::other ? unreadable_.size() + hidden_.services_by_key().size() : 0);
}

std::map<std::string, std::string> Mirror::unreadable() const {
  auto all = unreadable_;
  for (const auto& [key, names] : hidden_.services_by_key()) all[key] = why_hidden_;
  return all;
}

void Mirror::other_changed(const std::string& key, const std::optional<std::string>& value, Time now) {
  set_other(key, value, now);
}

void Mirror::set_other(const std::string& key, const std::optional<std::string>& value, std::optional<Time> now) {
  if (const auto service = forms_.service_of_note(key)) {
    forms_.noted(*service, value);
    for (const std::string& name : services_named(*service)) queue(name);
    return;
  }
  if (!value) {
    unreadable_.erase(key);
    set_above_services(key, false);
    set_damaged(key, false);
  }
  set_obstacle(key, value ? layout_.obstacle(key, *value) : std::nullopt);
  std::optional<Item> item = value ? read(key, *value) : std::nullopt;
  set_list(key, value && !item && !unreadable_.contains(key) ? *value : std::string(), now);
  set_folder(key, value && !item && !unreadable_.contains(key));
  const std::string service = item ? service_in_muster(item->entry.service) : std::string();
  if (const auto before = service_of_key_.find(key); before != service_of_key_.end() && before->second != service) {
    set(Side::other, before->second, key, std::nullopt, now);
    service_of_key_.erase(before);
  }
  if (!item || !covers(link_, service)) return;
  service_of_key_[key] = service;
  set(Side::other, service, key, std::move(item), now);
}

std::optional<Item> Mirror::read(const std::string& key, const std::string& value) {
  auto item = read_item(link_, layout_, key, value);
  const bool is_above = !item && item.error().problem == above_services;
  set_above_services(key, is_above);
  const auto service = service_of_key_.find(key);
  set_damaged(key, !item && item.error().problem.empty() && service == service_of_key_.end());
  if (item || (!is_above && service == service_of_key_.end() && !may_cover_key(link_, layout_, key))) {
    unreadable_.erase(key);
    return item ? *std::move(item) : std::nullopt;
  }
  const std::string& why = item.error().message;
  if (std::exchange(unreadable_[key], why) != why) warn_("skipped " + key + ": " + why);
  if (service == service_of_key_.end() && item.error().problem == unclear) return item_without_port(value);
  if (service == service_of_key_.end()) return {};
  Item damaged = services_.at(service->second).state.items.other.at(key);
  if (damaged.is_original() && item.error().problem != withdrawn) return damaged;  // its key is still there
  // A damaged copy is repaired if its key shows whose it is.
  if (origin_of_id(key.substr(key.rfind('/') + 1)) != link_.name) return {};
  damaged.value = value;
  return damaged;
}

void Mirror::set_above_services(const std::string& key, bool is_above) {
  const bool held = exports_held();
  if (is_above) {
    above_services_.insert(key);
  } else {
    above_services_.erase(key);
  }
  if (held == exports_held()) return;
  for (const auto& [name, service] : services_) queue(name);
}

void Mirror::set_obstacle(const std::string& key, std::optional<Obstacle> obstacle) {
  if (const auto before = service_of_obstacle_.extract(key)) {
    services_[before.mapped()].state.obstacles.erase(key);
    queue(before.mapped());
  }
  if (!obstacle) return;
  const std::string service = service_in_muster(obstacle->service);
  if (!covers(link_, service)) return;
  service_of_obstacle_[key] = service;
  services_[service].state.obstacles[key] = *std::move(obstacle);
  queue(service);
}

void Mirror::set_damaged(const std::string& key, bool is_damaged) {
  if (!is_damaged && !service_of_damaged_.contains(key)) return;
  if (const auto before = service_of_damaged_.extract(key)) {
    services_[before.mapped()].state.damaged.erase(key);
    queue(before.mapped());
  }
  const auto names = is_damaged ? layout_.services_at(key) : std::vector<std::string>();
  const std::string service = names.empty() ? std::string() : service_in_muster(names.back());
  if (service.empty() || service.ends_with('*') || !covers(link_, service)) return;
  service_of_damaged_[key] = service;
  services_[service].state.damaged.insert(key);
}

void Mirror::set_folder(const std::string& key, bool exists) {
  const std::string name = key.substr(key.rfind('/') + 1);
  if (const auto before = service_of_folder_.extract(key)) services_[before.mapped()].state.folders.erase(name);
  if (!exists || std::ranges::count(layout_.services_at(key), name) == 0) return;
  const std::string service = service_in_muster(name);
  if (!covers(link_, service)) return;
  service_of_folder_[key] = service;
  services_[service].state.folders.insert(name);
}

void Mirror::set_list(const std::string& key, const std::string& value, std::optional<Time> now) {
  if (value.empty()) {
    lists_.erase(key);
  } else {
    lists_[key] = value;
  }
  const auto users = list_users_.find(key);
  if (users == list_users_.end()) return;
  for (const std::string& service : users->second) {
    if (now) services_[service].pacers.other.changed(key, !value.empty(), *now);
    queue(service);
  }
  list_users_.erase(users);  // the next comparison says who still needs it
}

}  // namespace muster::sync
