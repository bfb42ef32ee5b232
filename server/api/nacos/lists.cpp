#include "server/api/nacos/lists.hpp"

#include <algorithm>
#include <cmath>
#include <map>
#include <numeric>
#include <set>
#include <span>
#include <tuple>
#include <utility>

#include <xxhash.h>

#include "proto/model/service_name.hpp"
#include "server/api/common/weight.hpp"
#include "server/api/http/content.hpp"
#include "server/core/base/hybrid_clock.hpp"
#include "server/core/values/checked_record.hpp"
#include "server/core/values/metadata_undo.hpp"
#include "server/core/values/status_rules.hpp"

namespace muster::api::nacos {
namespace {

/// The cached lists of a service may have each instance this often, so there is room for any number of clusters. Beyond
/// that, the cache starts anew. A list itself counts as some instances.
constexpr std::size_t cached_copies_max = 16, cost_of_list = 4;
/// Less than a client needs to move to another node.
constexpr std::int64_t time_lead_max_ms = 50;

std::shared_ptr<const HostList> finish_host_list(std::string array) {
  array += "}}";
  array.shrink_to_fit();
  const std::uint64_t hash = XXH3_64bits(array.data(), array.size());
  return std::make_shared<const HostList>(HostList{std::move(array), hash});
}

bool has_cluster(std::string_view clusters, std::string_view cluster) {
  while (!clusters.empty())
    if (split_off(clusters, ',') == cluster) return true;
  return false;
}

}  // namespace

/// Only the registry loop uses it, so it may change although its view does not.
struct Lists::Cached {
  /// By spelling, clusters and `healthy_only`.
  std::map<std::tuple<std::string, std::string, bool>, std::shared_ptr<const HostList>, std::less<>> lists;
  std::size_t cost = 0;                                                            ///< of the lists, in instances
  std::map<std::string, std::vector<const core::Entry*>, std::less<>> by_cluster;  ///< empty before the first use
  std::vector<std::string> spellings;  ///< an empty one stands for instances of other APIs; none before the first use
};

Lists::Lists(Registry& registry, std::size_t slot) : registry_(registry), slot_(slot), empty_(finish_host_list("[]")) {}

Lists::Cached& Lists::cached(const core::ServiceView& view) const {
  core::Bodies::Value value = view.bodies.find(slot_);
  if (!value) value = view.bodies.put(slot_, std::make_shared<Cached>());
  return *static_cast<Cached*>(const_cast<void*>(value.get()));
}

std::shared_ptr<const HostList> Lists::hosts(const ListQuery& query) {
  const core::ServiceViewPtr view = registry_.service(query.service.key);
  if (!view) return empty_;
  Cached& cache = cached(*view);
  const auto key = std::tie(query.service.spelled, query.clusters, query.healthy_only);
  if (const auto found = cache.lists.find(key); found != cache.lists.end()) return found->second;
  if (cache.cost > cached_copies_max * (view->size + cost_of_list)) {
    cache.lists.clear();
    cache.cost = 0;
  }
  const std::vector<const core::Entry*> entries = candidates(*view, query);
  cache.cost += entries.size() + cost_of_list;
  return cache.lists.emplace(key, encode(entries, query)).first->second;
}

/// The instances in the clusters of the query, ordered by id.
std::vector<const core::Entry*> Lists::candidates(const core::ServiceView& view, const ListQuery& query) {
  std::vector<const core::Entry*> out;
  if (query.clusters.empty()) {
    view.for_each([&](const core::EntryPtr& entry) { out.push_back(entry.get()); });
    return out;
  }
  auto& by_cluster = cached(view).by_cluster;
  if (by_cluster.empty()) {
    view.for_each([&](const core::EntryPtr& entry) {
      if (describe(*entry, {std::string(spelling(*entry)), view.name}) == nullptr) return;
      by_cluster[std::string(host_.cluster)].push_back(entry.get());
      if (!host_.of_nacos && host_.cluster != wire::default_cluster)
        by_cluster[std::string(wire::default_cluster)].push_back(entry.get());
    });
  }
  std::set<std::string_view> clusters;
  for (std::string_view rest = query.clusters; !rest.empty();) clusters.insert(split_off(rest, ','));
  for (const std::string_view cluster : clusters)
    if (const auto found = by_cluster.find(cluster); found != by_cluster.end())
      out.insert(out.end(), found->second.begin(), found->second.end());
  std::ranges::sort(out, {}, &core::Entry::id);
  out.erase(std::unique(out.begin(), out.end()), out.end());
  return out;
}

const wire::HostOut* Lists::describe(const core::Entry& entry, const wire::ServiceName& name) {
  if (!model::unpack(*entry.record.registration->payload, payload_)) return nullptr;
  const std::string_view spelling = wire::spelling_of(payload_, name.key);
  if (!spelling.empty() && spelling != name.spelled) return nullptr;
  wire::to_host(payload_, entry.record.metadata_overrides.get(), !spelling.empty(),
                core::zone_of(entry.record, payload_), host_);
  host_.id = entry.id;
  if (host_.weight_is_scaled && core::registered_value(payload_, "consul-weights"))
    host_.weight =
        std::min(static_cast<double>(current_weight(entry.record, payload_)) / usual_weight, wire::weight_max);
  // A check with a TTL records its failure as the reported status.
  const bool has_failed = !host_.of_nacos && !host_.check.empty() && entry.visible == core::Status::down;
  host_.dead = entry.presumed_dead() || core::is_unreachable(entry.record) || has_failed;
  host_.healthy = entry.visible != core::Status::down && !host_.dead;
  // The reported status DOWN hides a drain, but Nacos's callers must not get the instance.
  const core::Status status = core::status_if_reachable(entry.record);
  host_.enabled = (status == core::Status::up || status == core::Status::down) &&
                  core::override_value(entry.record) != core::Status::out_of_service;
  return &host_;
}

/// Returns whether a candidate is in the list. Many callers ignore `healthy`, so the dead are not.
/// `with_failed` admits the persistent ones among them.
bool Lists::describe_for_caller(const core::Entry& entry, const ListQuery& query, bool with_failed) {
  if (describe(entry, query.service) == nullptr || !host_.enabled) return false;
  if (host_.dead && !(with_failed && host_.is_persistent_of_nacos())) return false;
  // Some clients filter the list again by the name of the cluster.
  if (!query.clusters.empty() && !has_cluster(query.clusters, host_.cluster)) host_.cluster = wire::default_cluster;
  return host_.healthy || !query.healthy_only;
}

/// Some callers cut off fractions, or refuse them. So if only the scaling of muster's weights has made fractions, all
/// weights are multiplied by the least number that makes them whole.
///
/// Most clients ignore an empty list, and would go on taking the last persistent instance for healthy. So failed ones
/// are listed if nothing else is.
std::shared_ptr<const HostList> Lists::encode(const std::vector<const core::Entry*>& entries, const ListQuery& query) {
  constexpr long hundred = 100;
  const std::string grouped = wire::grouped_name(query.names);
  long divisor = hundred;  // of all weights in hundredths, and of a hundred
  bool fraction_was_given = false, with_failed = false;
  const auto write = [&](long factor) {
    std::string json;
    muster::v1::JsonWriter out(json);
    out.open_array();
    for (const core::Entry* entry : entries) {
      if (!describe_for_caller(*entry, query, with_failed)) continue;
      const long hundredths = host_.weight == 0 ? 0 : std::max(std::lround(host_.weight * hundred), 1L);
      const long whole_weight = hundredths * factor / hundred;
      if (factor != 1) host_.weight = static_cast<double>(whole_weight);
      divisor = std::gcd(divisor, hundredths);
      if (!host_.weight_is_scaled && host_.weight != std::floor(host_.weight)) fraction_was_given = true;
      wire::write_host(out, host_, grouped);
    }
    out.close_array();
    return json;
  };
  std::string json = write(1);
  with_failed = json == "[]";
  if (with_failed) json = write(1);
  if (divisor != hundred && !fraction_was_given) json = write(hundred / divisor);
  return finish_host_list(std::move(json));
}

void Lists::for_each_host(const wire::ServiceName& name,
                          const std::function<void(const core::EntryPtr&, const wire::HostOut&)>& visit) {
  const core::ServiceViewPtr view = registry_.service(name.key);
  if (!view) return;
  view->for_each([&](const core::EntryPtr& entry) {
    if (describe(*entry, name) != nullptr) visit(entry, host_);
  });
}

std::vector<core::EntryPtr> Lists::in_other_clusters(const core::Key& address) const {
  std::vector<core::EntryPtr> out;
  const core::ServiceViewPtr view = registry_.service(address.service);
  if (!view) return out;
  const std::string prefix = address.id + ':';
  const auto is_before = [&](const core::EntryPtr& entry) { return entry->id < prefix; };
  for (const core::Slice& slice : view->slices) {
    const auto entries = std::span(slice.segment->entries).subspan(slice.begin, slice.end - slice.begin);
    if (entries.empty() || is_before(entries.back())) continue;
    for (auto entry = std::ranges::partition_point(entries, is_before); entry != entries.end(); ++entry) {
      if (!(*entry)->id.starts_with(prefix)) return out;
      out.push_back(*entry);
    }
  }
  return out;
}

std::string_view Lists::spelling(const core::Entry& entry) {
  if (!model::unpack(*entry.record.registration->payload, payload_)) return {};
  return wire::spelling_of(payload_, *entry.service);
}

std::vector<core::EntryPtr> Lists::registered_at(const wire::ServiceName& name, wire::Host address) {
  std::vector<core::EntryPtr> out;
  for (;; ++address.number) {
    core::EntryPtr entry = registry_.core().instance({name.key, wire::instance_id(address)}).entry;
    if (!entry) return out;
    if (spelling(*entry) == name.spelled) out.push_back(std::move(entry));
  }
}

model::Check Lists::check_of_cluster(const wire::ServiceName& name, std::string_view cluster) {
  const core::ServiceViewPtr view = registry_.service(name.key);
  if (!view) return wire::usual_check();
  if (cluster.empty()) cluster = wire::default_cluster;
  for (const core::Slice& slice : view->slices)
    for (const core::EntryPtr& entry : std::span(slice.segment->entries).subspan(slice.begin, slice.end - slice.begin))
      if (core::is_checked(entry->record) && describe(*entry, name) != nullptr && host_.of_nacos &&
          host_.cluster == cluster)
        return model::read_stored_check(host_.check);
  return wire::usual_check();
}

std::vector<core::EntryPtr> Lists::all_at(const wire::ServiceName& name, const wire::Host& address) {
  std::vector<core::EntryPtr> out;
  for_each_host(name, [&](const core::EntryPtr& entry, const wire::HostOut& host) {
    if (wire::is_at(host, address)) out.push_back(entry);
  });
  return out;
}

std::vector<core::EntryPtr> Lists::named_by(const wire::ServiceName& name, const wire::Host& address) {
  std::vector<core::EntryPtr> out = registered_at(name, address);
  if (out.empty()) out = all_at(name, address);
  return out;
}

const std::vector<std::string>& Lists::spellings(const core::ServiceView& view) {
  std::vector<std::string>& known = cached(view).spellings;
  if (!known.empty()) return known;
  std::set<std::string_view> found;
  view.for_each([&](const core::EntryPtr& entry) { found.insert(spelling(*entry)); });
  known.assign(found.begin(), found.end());
  return known;
}

void Lists::collect_services(const std::string& prefix) {
  const std::string key_prefix = model::service_key(prefix);
  const core::ServicesViewPtr all = registry_.services();
  services_.clear();
  for (const core::ServicesView::Group& group : all->groups) {
    for (const core::ServiceSummary& summary : *group) {
      if (summary.size == 0 || !wire::is_in_scope(*summary.name, key_prefix)) continue;
      const core::ServiceViewPtr view = registry_.service(*summary.name);
      const std::size_t before = services_.size();
      bool of_other_api = false;
      for (const std::string& spelling : spellings(*view)) {
        of_other_api = of_other_api || spelling.empty();
        if (wire::is_in_scope(spelling, prefix)) services_.push_back(wire::bare_name(spelling));
      }
      if (of_other_api && services_.size() == before) services_.push_back(wire::bare_name(view->name));
    }
  }
  std::sort(services_.begin(), services_.end());
}

void Lists::write_services(muster::v1::JsonWriter& out, std::string_view member, const std::string& prefix,
                           wire::Page page) {
  if (auto wanted = std::pair(registry_.core().revision(), prefix); services_of_ != wanted) {
    collect_services(prefix);
    services_of_ = std::move(wanted);
  }
  out.count("count", services_.size()).key(member).open_array();
  for (std::size_t at = 0; at < services_.size(); ++at)
    if (page.has(at)) out.text(services_[at]);
  out.close_array();
}

std::vector<ListQuery> Lists::all_services(const wire::SharedScope& shared) {
  std::vector<ListQuery> out;
  for (const core::ServiceSummary& summary : core::in_order(*registry_.services())) {
    const core::ServiceViewPtr view = registry_.service(*summary.name);
    const std::vector<std::string>& known = spellings(*view);
    for (const std::string& spelling : known) {
      if (spelling.empty() && known.size() > 1) continue;
      const std::string& spelled = spelling.empty() ? view->name : spelling;
      if (auto names = wire::names_of(spelled, shared)) out.push_back({std::move(*names), {spelled, view->name}});
    }
  }
  return out;
}

std::int64_t Lists::next_time() {
  const auto shared_ms = static_cast<std::int64_t>(core::HybridClock::physical_ms({registry_.core().clock(), {}}));
  // After a time from a clock that was ahead, clients would take every later list for outdated.
  const std::int64_t wall_ms = std::min(registry_.wall_ms(), registry_.core().trusted_ms() + 1000);
  const std::int64_t now_ms = std::max(wall_ms, shared_ms);
  time_ms_ = std::max({time_ms_, now_ms, std::min(time_ms_ + 1, now_ms + time_lead_max_ms)});
  return time_ms_;
}

}  // namespace muster::api::nacos
