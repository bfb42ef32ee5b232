#include "client/sync/compare/mirror.hpp"

#include <algorithm>

#include "client/sync/compare/reading.hpp"
#include "proto/model/service_name.hpp"

namespace muster::sync {
namespace {

constexpr std::size_t steps_of_a_turn = 2000;  // then other services are served
constexpr std::size_t advice_max = 10'000;     // then it may be repeated
constexpr unsigned preserve_max_s = 600;

template <class Map>
std::vector<std::string> keys_of(const Map& map) {
  std::vector<std::string> keys;
  keys.reserve(map.size());
  for (const auto& one : map) keys.push_back(one.first);
  return keys;
}

}  // namespace

Mirror::Mirror(const Link& link, const Layout& layout, std::function<void(const std::string&)> warn)
    : link_(link), layout_(layout), warn_(std::move(warn)) {}

void Mirror::set_source(Side side, Source source) {
  if (std::exchange(sources_[side], source) == source) return;
  const Side copies = opposite(side);
  for (auto& [name, service] : services_) {
    service.pacers = {};
    service.state.lost[copies].clear();
    service.state.outdated[copies].clear();
    if (source == Source::given_up) {
      for (const auto& [key, item] : service.state.items[copies])
        if (item.own) service.state.outdated[copies].insert(key);
    }
    queue(name);
  }
}

void Mirror::set(Side side, const std::string& service, const std::string& key, std::optional<Item> item,
                 std::optional<Time> now) {
  Service& known = services_[service];
  Items& items = known.state.items[side];
  const auto place = items.find(key);
  const bool existed = place != items.end();
  if (existed ? item == place->second : !item) return;
  const bool was_own = existed && place->second.own;
  const bool is_own = item && item->own;
  copies_[side] = copies_[side] + (is_own ? 1 : 0) - (was_own ? 1 : 0);
  if (now && (was_own || is_own)) known.pacers[side].changed(key, is_own, *now);
  if (side == Side::other && item) count_host(service, *item, 1);
  if (side == Side::other && existed) count_host(service, place->second, -1);
  known.state.outdated[side].erase(key);
  if (item) {
    known.state.lost[side].erase(key);
    items.insert_or_assign(key, *std::move(item));
  } else {
    if (was_own && !place->second.ending && sources_[opposite(side)] == Source::unreachable)
      known.state.lost[side][key] = place->second;
    items.erase(place);
  }
  queue(service);
}

// --- the other registry

void Mirror::other_listed(std::map<std::string, std::string> records) {
  for (const auto& keys :
       {keys_of(service_of_key_), keys_of(unreadable_), keys_of(lists_), keys_of(service_of_obstacle_)}) {
    for (const std::string& key : keys)
      if (!records.contains(key)) set_other(key, std::nullopt, std::nullopt);
  }
  while (!records.empty()) {
    auto record = records.extract(records.begin());
    set_other(record.key(), std::move(record.mapped()), std::nullopt);
  }
}

void Mirror::other_changed(const std::string& key, const std::optional<std::string>& value, Time now) {
  set_other(key, value, now);
}

void Mirror::set_other(const std::string& key, const std::optional<std::string>& value, std::optional<Time> now) {
  if (!value) {
    unreadable_.erase(key);
    set_above_services(key, false);
  }
  set_obstacle(key, value ? layout_.obstacle(key, *value) : std::nullopt);
  std::optional<Item> item = value ? read(key, *value) : std::nullopt;
  set_list(key, value && !item && !unreadable_.contains(key) ? *value : std::string(), now);
  const std::string service = item ? model::service_key(item->entry.service) : std::string();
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
  if (item || (!is_above && service == service_of_key_.end() && !may_cover_key(link_, layout_, key))) {
    unreadable_.erase(key);
    return item ? *std::move(item) : std::nullopt;
  }
  const std::string& why = item.error().message;
  if (std::exchange(unreadable_[key], why) != why) warn_("skipped " + key + ": " + why);
  // A damaged copy is repaired if its key shows whose it is.
  if (service == service_of_key_.end() || origin_of_id(key.substr(key.rfind('/') + 1)) != link_.name) return {};
  Item damaged = services_.at(service->second).state.items.other.at(key);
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
  const std::string service = model::service_key(obstacle->service);
  if (!covers(link_, service)) return;
  service_of_obstacle_[key] = service;
  services_[service].state.obstacles[key] = *std::move(obstacle);
  queue(service);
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

// --- muster

void Mirror::muster_listed(const std::string& service, Items items, std::optional<Time> doubted_at) {
  if (!covers(link_, service)) return;
  Service& known = services_[service];
  for (const std::string& id : keys_of(known.state.items.muster)) {
    if (items.contains(id)) continue;
    const Item& lost = known.state.items.muster.at(id);
    if (doubted_at && !lost.own) {
      const Time end = *doubted_at + std::chrono::seconds(std::min(lost.lease_s, preserve_max_s));
      Time& kept = known.preserved.try_emplace(id, end).first->second;
      if (sources_.muster != Source::complete) kept = end;  // it could not register meanwhile
      compare_at(service, kept);
    } else if (!known.preserved.contains(id)) {
      set(Side::muster, service, id, std::nullopt, std::nullopt);
    }
  }
  while (!items.empty()) {
    auto item = items.extract(items.begin());
    known.preserved.erase(item.key());
    set(Side::muster, service, item.key(), std::move(item.mapped()), std::nullopt);
  }
}

void Mirror::muster_changed(const std::string& service, const std::string& id, std::optional<Item> item, bool cancelled,
                            Time now) {
  if (!covers(link_, service)) return;
  set(Side::muster, service, id, std::move(item), now);
  services_[service].preserved.erase(id);
  if (cancelled) services_[service].state.lost.muster.erase(id);
}

void Mirror::muster_has_only(const std::set<std::string>& services, std::optional<Time> doubted_at) {
  for (const std::string& service : keys_of(services_))
    if (!services.contains(service)) muster_listed(service, {}, doubted_at);
}

void Mirror::end_preservation(const std::string& service, Time now) {
  if (sources_.muster != Source::complete) return;
  auto& preserved = services_.at(service).preserved;
  for (auto place = preserved.begin(); place != preserved.end();) {
    if (place->second > now) {
      compare_at(service, (place++)->second);
      continue;
    }
    set(Side::muster, service, place->first, std::nullopt, now);
    place = preserved.erase(place);
  }
}

// --- host names

void Mirror::count_host(const std::string& service, const Item& item, int change) {
  const std::string& host = item.entry.host;
  if (!item.entry.origin.empty() || is_ip_address(host)) return;
  auto& users = hosts_[host];
  if (users.empty()) new_hosts_.push_back(host);
  if ((users[service] += change) == 0) users.erase(service);
  if (!users.empty()) return;
  addresses_.erase(host);
  hosts_.erase(host);
}

std::vector<std::string> Mirror::hosts() const {
  return keys_of(hosts_);
}

void Mirror::resolved(const std::string& host, const std::string& ip) {
  const auto users = hosts_.find(host);
  if (users == hosts_.end()) return;
  const auto [known, is_new] = addresses_.try_emplace(host, ip);
  if (!is_new && (ip.empty() || std::exchange(known->second, ip) == ip)) return;
  for (const auto& [service, count] : users->second) queue(service);
}

// --- comparisons

void Mirror::queue(const std::string& service) {
  if (!std::exchange(services_[service].queued, true)) queue_.push_back(service);
}

std::optional<std::string> Mirror::next_service(Time now) {
  for (; !timers_.empty() && timers_.begin()->first <= now; timers_.erase(timers_.begin()))
    queue(timers_.begin()->second);
  if (queue_.empty()) return std::nullopt;
  std::string name = std::move(queue_.front());
  queue_.pop_front();
  Service& service = services_.at(name);
  timers_.erase({std::exchange(service.again, Time::max()), name});
  end_preservation(name, now);
  service.queued = false;
  return name;
}

Time Mirror::next_time() const {
  if (!queue_.empty()) return {};
  return timers_.empty() ? Time::max() : timers_.begin()->first;
}

std::vector<std::string> Mirror::services() const {
  return keys_of(services_);
}

Plan Mirror::plan(Side side, const std::string& service) {
  Service& known = services_.at(service);
  Plan plan = compare(side, service, known.state, {link_, layout_, sources_, lists_, addresses_, exports_held()});
  if (advised_.size() > advice_max) advised_.clear();
  std::erase_if(plan.advice, [this](const std::string& text) { return !advised_.insert(text).second; });
  for (const std::string& key : plan.lists) list_users_[key].insert(service);
  auto& reported = known.skipped[side];
  for (const auto& [key, why] : plan.skipped) {
    if (reported.contains(key)) continue;
    std::string line = side == Side::other ? "skipped " + service + "/" : std::string("skipped ");
    warn_(line.append(key).append(": ").append(why));
  }
  skipped_[opposite(side)] = skipped_[opposite(side)] + plan.skipped.size() - reported.size();
  reported = plan.skipped;
  return plan;
}

std::vector<Step> Mirror::pace(Side side, const std::string& service, std::vector<Step> steps, Time now) {
  Service& known = services_.at(service);
  // In muster, a copy ends with the process that wants it. In etcd, this process renews the lease of all copies.
  const auto removal_pause = side == Side::other ? std::chrono::seconds(link_.lease_s) : Pacer::contested_for;
  Pacer::Due due = known.pacers[side].take(std::move(steps), now, steps_of_a_turn, removal_pause);
  for (const std::string& key : due.contested) {
    warn_(std::string("another process keeps writing ")
              .append(key)
              .append(" of ")
              .append(service)
              .append(", so it is left alone for now. If that process has another source, give it another --link"));
  }
  if (due.again) compare_at(service, *due.again);
  return std::move(due.steps);
}

void Mirror::untried(Side side, const std::string& service, const std::string& key) {
  services_.at(service).pacers[side].untried(key);
}

void Mirror::compare_at(const std::string& service, Time time) {
  Service& known = services_.at(service);
  if (time >= known.again) return;
  timers_.erase({std::exchange(known.again, time), service});
  timers_.emplace(time, service);
}

bool Mirror::has_original(Side side, std::string_view pattern) const {
  for (const auto& [name, service] : services_) {
    if (!matches_pattern(pattern, name)) continue;
    for (const auto& [key, item] : service.state.items[side])
      if (item.entry.origin.empty()) return true;
  }
  return false;
}

std::vector<std::vector<std::string>> Mirror::keys_of_copies(Side side) const {
  std::vector<std::vector<std::string>> keys;
  for (const auto& [name, service] : services_) {
    auto& of_service = keys.emplace_back();
    for (const auto& [key, item] : service.state.items[side])
      if (item.own) of_service.push_back(key);
  }
  return keys;
}

void Mirror::tidy(Time now) {
  for (auto place = services_.begin(); place != services_.end();) {
    Service& service = place->second;
    bool unused = !service.queued && service.again == Time::max() && service.state.obstacles.empty();
    for (const Side side : sides) {
      const bool quiet = service.pacers[side].tidy(now);
      unused = unused && quiet && service.state.items[side].empty() && service.state.lost[side].empty();
    }
    place = unused ? services_.erase(place) : std::next(place);
  }
}

}  // namespace muster::sync
