#include "client/sync/compare/mirror.hpp"

#include <algorithm>

#include "client/sync/compare/reading.hpp"
#include "client/sync/compare/stale.hpp"
#include "proto/model/service_name.hpp"

namespace muster::sync {
namespace {

constexpr std::size_t steps_of_a_turn = 2000;  // then other services are served
constexpr std::size_t advice_max = 10'000;     // then it may be repeated
constexpr unsigned preserve_max_s = 600;
constexpr std::size_t skips_named_max = 10;                // of one service in one comparison
constexpr std::chrono::seconds silence_noticed_after{10};  // by the watch of another cluster, with a margin

/// Forgets the ends of originals that have no copy.
void tidy_ended(ServiceState& state, Side side) {
  if (state.ended[side].empty()) return;
  std::set<std::string> copied;
  for (const auto& [key, item] : state.items[opposite(side)])
    if (item.own) copied.insert(address_of(item.entry));
  std::erase_if(state.ended[side], [&](const std::string& address) { return !copied.contains(address); });
}

/// Returns the hosts of the plan's steps, or nothing if the next plan must be a whole one to repeat its reports.
std::optional<std::set<std::string>> unsettled_hosts_of(const Plan& plan) {
  if (!plan.skipped.empty() || plan.keeps_unnamed_port) return std::nullopt;
  std::set<std::string> hosts;
  for (const Step& step : plan.steps) {
    Entry copy;
    if (!read_address(step.address, copy)) return std::nullopt;
    hosts.insert(copy.host);
  }
  return hosts;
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
    if (side == Side::other) {
      service.state.heard.clear();
      service.state.reached.clear();
    }
    if (source == Source::given_up) mark_outdated(copies, service);
    queue(name);
  }
}

void Mirror::outdate_imports() {
  for (auto& [name, service] : services_) {
    service.state.heard.clear();
    mark_outdated(Side::muster, service);
    queue(name);
  }
}

bool Mirror::outdate_import(const std::string& service, const std::string& id) {
  ServiceState& state = services_[service].state;
  const auto copy = state.items.muster.find(id);
  if (copy == state.items.muster.end() || is_stale(copy->second.entry)) return false;
  state.heard.erase(address_of(copy->second.entry));
  state.outdated.muster.insert(id);
  queue(service);
  return true;
}

std::vector<CopyAddress> Mirror::imports_to_try() const {
  std::vector<CopyAddress> copies;
  for (const auto& [name, service] : services_) {
    for (const auto& [id, item] : service.state.items.muster) {
      if (!item.own || !item.entry.up) continue;
      if (link_.keeps_stale ? !is_stale(item.entry) : can_undo_stale_marks(item.entry, link_))
        copies.push_back({name, id, item.ip, item.entry.port});
    }
  }
  return copies;
}

std::vector<CopyAddress> Mirror::ports_tried(const TriedPorts& ports) {
  std::map<std::string, int> more_open_than_failed;  // by service
  for (const CopyAddress& copy : ports.failed) --more_open_than_failed[copy.service];
  for (const CopyAddress& copy : ports.open) {
    if (link_.keeps_stale) break;
    ++more_open_than_failed[copy.service];
    ServiceState& state = services_[copy.service].state;
    state.outdated.muster.erase(copy.id);
    if (!std::exchange(state.reached[copy.id], true)) queue(copy.service);
  }
  std::vector<CopyAddress> outdated;
  for (const CopyAddress& copy : ports.failed) {
    auto& reached = services_[copy.service].state.reached;
    const bool was_open = reached.contains(copy.id);
    if (was_open) reached[copy.id] = false;
    const bool counts = link_.keeps_stale || was_open || more_open_than_failed[copy.service] >= 0;
    if (counts && outdate_import(copy.service, copy.id)) outdated.push_back(copy);
  }
  return outdated;
}

void Mirror::note_heard(Service& service, const Item& original) const {
  if (link_.keeps_stale && sources_.other == Source::unreachable)
    service.state.heard.insert(address_of(original.entry));
}

void Mirror::queue_users_of(const std::vector<std::string>& names) {
  for (const std::string& name : names)
    for (const std::string& service : vip_addresses_.wanting(name)) queue(service);
}

void Mirror::mark_outdated(Side side, Service& service) {
  for (const auto& [key, item] : service.state.items[side])
    if (item.own) service.state.outdated[side].insert(key);
}

void Mirror::doubt(Side side, Time until) {
  doubted_until_[side] = std::max(until, doubted_until_[side].value_or(until));
}

Source Mirror::unseen(Side side, const std::string& service) const {
  if (doubted_until_[side]) return Source::unreachable;
  if (side == Side::muster) return Source::complete;
  const Source source = hidden_.source_of(without_scope(service));
  // A damaged key may be the original of any import. These are left to a process that has seen it whole, or else to
  // their lease: to renew them would keep dead instances for as long as the key stays.
  return source == Source::complete && !services_.at(service).state.damaged.empty() ? Source::given_up : source;
}

std::string Mirror::service_in_muster(const std::string& spelled) const {
  return model::service_key(scope_ + spelled);
}

std::string Mirror::without_scope(const std::string& service) const {
  const std::string scope = model::service_key(scope_);
  return service.starts_with(scope) ? service.substr(scope.size()) : std::string();
}

bool Mirror::has_copies_in_scope(const std::string& scope) const {
  const std::string prefix = model::service_key(scope);
  for (const auto& [name, service] : services_) {
    if (!name.starts_with(prefix) || name.find("@@", prefix.size()) != std::string::npos) continue;
    std::set<std::string> exported;
    if (const auto there = services_.find(name.substr(prefix.size())); there != services_.end()) {
      for (const auto& [key, item] : there->second.state.items.other)
        if (item.own) exported.insert(address_of(item.entry));
    }
    for (const auto& [id, item] : service.state.items.muster)
      if (item.own || exported.contains(address_of(item.entry))) return true;
  }
  return false;
}

void Mirror::note_end(Side side, const std::string& service, const Item& original) {
  if (!original.is_original()) return;
  auto& ended = services_[service].state.ended[side];
  ended.insert(address_of(original.entry));
  ended.insert(original.aliases.begin(), original.aliases.end());
  std::erase_if(services_[service].state.lost[opposite(side)],
                [&](const auto& copy) { return ended.contains(address_of(copy.second.entry)); });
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
  for (PodHistory* history : {&known.state.pods, &all_pods_}) {
    if (link_.imports_pods && was_own) history->remove_copy(place->second.entry);
    if (link_.imports_pods && is_own) history->add_copy(item->entry);
  }
  if (link_.imports_pods && was_own && !item && place->second.status_overridden)
    known.state.pods.add_absent_drain(place->second.entry);
  const auto count = [&](const Item& one, int change) {
    count_host(service, one, change);
    vip_addresses_.count_wanted(service, one.entry, change);
    if (now) note_heard(known, one);
  };
  if (side == Side::other && item) count(*item, 1);
  if (side == Side::other && existed) count(place->second, -1);
  if (now && item && item->own && is_stale(item->entry) && !(existed && is_stale(place->second.entry)))
    known.stale_marks_stand_at = *now + stale_marks_stand_after;
  const auto unsettle = [&](const Item& one) {
    // Names and aliases tie an instance to the imports of other hosts.
    if ((side == Side::muster && !one.own) || !is_ip_address(one.entry.host)) known.unsettled_hosts.reset();
    if (known.unsettled_hosts) known.unsettled_hosts->insert(one.entry.host);
  };
  if (item) unsettle(*item);
  if (existed) unsettle(place->second);
  known.state.outdated[side].erase(key);
  if (existed) note_end(side, service, place->second);
  if (item) {
    if (item->is_original()) {
      known.state.ended[side].erase(address_of(item->entry));
      for (const std::string& alias : item->aliases) known.state.ended[side].erase(alias);
    }
    known.state.lost[side].erase(key);
    items.insert_or_assign(key, *std::move(item));
  } else {
    const Side from = opposite(side);
    // The evidence is used up, since another process may see the original come back.
    const bool has_ended = was_own && known.state.ended[from].erase(address_of(place->second.entry)) > 0;
    const Source source = sources_[from] == Source::complete ? unseen(from, service) : sources_[from];
    if (was_own && !has_ended && !place->second.ending && source == Source::unreachable)
      known.state.lost[side][key] = place->second;
    items.erase(place);
  }
  queue_unsettled(service);
}

// --- muster

void Mirror::muster_listed(const std::string& service, Items items, std::optional<Time> doubted_at) {
  if (link_.has_vip_addresses) queue_users_of(vip_addresses_.listed(service, items));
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
    if (known.preserved.erase(item.key()) > 0) queue(service);
    set(Side::muster, service, item.key(), std::move(item.mapped()), std::nullopt);
  }
}

void Mirror::muster_changed(const std::string& service, const std::string& id, std::optional<Item> item, bool cancelled,
                            Time now) {
  if (link_.has_vip_addresses) queue_users_of(vip_addresses_.changed(service, id, item ? &*item : nullptr));
  if (!covers(link_, service)) return;
  // Neither a stale mark nor an expiry comes from a process that knows more about the source.
  const bool may_be_news = item ? !is_stale(item->entry) : cancelled;
  set(Side::muster, service, id, std::move(item), now);
  if (may_be_news && link_.lists_on_request && sources_.other == Source::complete)
    services_[service].pacers.muster.hold_for_list(id, now);
  if (services_[service].preserved.erase(id) > 0) queue(service);
  if (cancelled) services_[service].state.lost.muster.erase(id);
}

void Mirror::ended(Side side, const std::string& service, const std::string& address) {
  if (covers(link_, service)) services_[service].state.ended[side].insert(address);
}

void Mirror::add_absent_drain(const Entry& copy) {
  if (!covers(link_, copy.service)) return;
  services_[copy.service].state.pods.add_absent_drain(copy);
  queue(copy.service);
}

void Mirror::skip_import(const std::string& service, const std::string& id, std::string why) {
  services_[service].why_not_imported[id] = std::move(why);
  queue(service);
}

void Mirror::muster_has_only(const std::set<std::string>& services, std::optional<Time> doubted_at) {
  for (const auto& known : {keys_of(services_), vip_addresses_.services()})
    for (const std::string& service : known)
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
  if (!item.is_original() || is_ip_address(host)) return;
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
  services_[service].unsettled_hosts.reset();
  queue_unsettled(service);
}

void Mirror::queue_unsettled(const std::string& service) {
  if (!std::exchange(services_[service].queued, true)) queue_.push_back(service);
}

std::optional<std::string> Mirror::next_service(Time now) {
  for (const Side side : sides)
    if (doubted_until_[side].value_or(Time::max()) <= now) doubted_until_[side].reset();
  for (; !timers_.empty() && timers_.begin()->first <= now; timers_.erase(timers_.begin()))
    queue(timers_.begin()->second);
  if (queue_.empty()) return std::nullopt;
  std::string name = std::move(queue_.front());
  queue_.pop_front();
  Service& service = services_.at(name);
  timers_.erase({std::exchange(service.again, Time::max()), name});
  end_preservation(name, now);
  if (service.stale_marks_stand_at <= now) service.stale_marks_stand_at.reset();
  compare_at(name, service.stale_marks_stand_at.value_or(Time::max()));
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
  const Side from = opposite(side);
  const std::string name = without_scope(service);
  if (side == Side::other && sources_.other == Source::complete) forms_.learn(name, known.state);
  const bool imports_without_doubt =
      side == Side::muster && sources_.other == Source::complete && unseen(Side::other, service) == Source::complete;
  const Surroundings around{
      .link = link_,
      .layout = layout_,
      .sources = sources_,
      .lists = lists_,
      .addresses = addresses_,
      .exports_held = exports_held(),
      .unseen = {unseen(Side::muster, service), unseen(Side::other, service)},
      .blind = hidden_.source_of(name) != Source::complete && !has_original_item(known.state.items.other),
      .form = forms_.of(name),
      .scope = scope_,
      .limits = limits_ ? &*limits_ : nullptr,
      .vip_addresses = &vip_addresses_,
      .stale_marks_stand = !known.stale_marks_stand_at,
      .awaits_originals = !known.preserved.empty(),
      .unsettled_hosts = imports_without_doubt && known.unsettled_hosts ? &*known.unsettled_hosts : nullptr,
      .all_pods = &all_pods_,
      .refusals = &known.why_not_imported};
  Plan plan = compare(side, service, known.state, around);
  with_unnamed_port_.erase(service);
  if (plan.keeps_unnamed_port) with_unnamed_port_.insert(service);
  if (plan.has_doubts && doubted_until_[from]) compare_at(service, *doubted_until_[from]);
  if (!plan.has_doubts && sources_[from] == Source::complete) known.state.lost[side].clear();
  if (advised_.size() > advice_max) advised_.clear();
  std::erase_if(plan.advice, [this](const std::string& text) { return !advised_.insert(text).second; });
  for (const std::string& key : plan.lists) list_users_[key].insert(service);
  if (side == Side::muster && !known.why_not_imported.empty()) {
    auto before = std::exchange(known.why_not_imported, {});
    for (const Step& step : plan.steps) {
      auto refusal = before.extract(step.write.key);
      if (!refusal || step.write.kind == Write::Kind::remove) continue;
      plan.skipped[step.source] = refusal.mapped();
      known.why_not_imported.insert(std::move(refusal));
    }
  }
  if (side == Side::muster) known.unsettled_hosts = imports_without_doubt ? unsettled_hosts_of(plan) : std::nullopt;
  if (sources_[side] == Source::complete) report_skipped(side, service, plan);
  return plan;
}

void Mirror::report_skipped(Side side, const std::string& service, const Plan& plan) {
  auto& reported = services_.at(service).skipped[side];
  std::size_t added = 0;
  for (const auto& [key, why] : plan.skipped) {
    if (reported.contains(key) || ++added > skips_named_max) continue;
    std::string line = side == Side::other ? "skipped " + service + "/" : std::string("skipped ");
    warn_(line.append(key).append(": ").append(why));
  }
  if (added > skips_named_max)
    warn_("skipped " + std::to_string(added - skips_named_max) + " more of " + service + "; --dry-run lists all");
  skipped_[opposite(side)] = skipped_[opposite(side)] + plan.skipped.size() - reported.size();
  reported = plan.skipped;
}

std::vector<Step> Mirror::pace(Side side, const std::string& service, std::vector<Step> steps, Time now) {
  Service& known = services_.at(service);
  Pacer::Pauses pauses;
  // In muster, a copy ends with the process that wants it. In etcd, this process renews the lease of all copies.
  if (side == Side::other) pauses.of_removal = std::chrono::seconds(link_.lease_s.other);
  // The other process may only have a silent watch. It stops undoing changes once it has noticed that.
  if (link_.keeps_stale) pauses.first_max = silence_noticed_after;
  Pacer::Due due = known.pacers[side].take(std::move(steps), now, steps_of_a_turn, pauses);
  for (const std::string& key : due.contested) {
    warn_(std::string("another process keeps writing ")
              .append(key)
              .append(" of ")
              .append(service)
              .append(", so it is left alone for now. If that process has another source, give it another --link"));
  }
  for (const Step& step : due.steps)
    if (side == Side::muster && step.write.kind != Write::Kind::remove)
      known.state.asked_for_lease.insert(step.write.key);
  needs_list_ = needs_list_ || due.needs_list;
  if (due.again) compare_at(service, *due.again);
  return std::move(due.steps);
}

void Mirror::untried(Side side, const std::string& service, const std::string& key) {
  Service& known = services_.at(service);
  known.pacers[side].untried(key);
  if (side == Side::muster) known.state.asked_for_lease.erase(key);
}

void Mirror::compare_at(const std::string& service, Time time) {
  Service& known = services_.at(service);
  if (time >= known.again) return;
  timers_.erase({std::exchange(known.again, time), service});
  timers_.emplace(time, service);
}

bool Mirror::has_original(Side side, std::string_view pattern) const {
  for (const auto& [name, service] : services_) {
    if (matches_service(link_, pattern, name) && has_original_item(service.state.items[side])) return true;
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
  all_pods_.tidy(now);
  for (auto place = services_.begin(); place != services_.end();) {
    Service& service = place->second;
    bool unused = !service.queued && service.again == Time::max() && service.state.obstacles.empty() &&
                  service.state.folders.empty() && service.state.damaged.empty();
    for (const Side side : sides) {
      tidy_ended(service.state, side);
      const bool quiet = service.pacers[side].tidy(now);
      unused = unused && quiet && service.state.items[side].empty() && service.state.lost[side].empty();
    }
    std::erase_if(service.state.asked_for_lease,
                  [&](const std::string& id) { return !service.state.items.muster.contains(id); });
    unused = service.state.pods.tidy(now) && unused;
    place = unused ? services_.erase(place) : std::next(place);
  }
}

}  // namespace muster::sync
