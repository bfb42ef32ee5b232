#include "server/api/nacos/lists.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include <xxhash.h>

#include "proto/model/service_name.hpp"
#include "server/api/content.hpp"
#include "server/core/hybrid_clock.hpp"

namespace muster::api::nacos {
namespace {

/// For each service. Further spellings and selections of clusters replace the oldest.
constexpr std::size_t cached_lists_max = 8;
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
  struct List {
    std::string spelled, clusters;
    bool healthy_only = false;
    std::shared_ptr<const HostList> hosts;
  };
  std::vector<List> lists;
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
  auto& lists = cached(*view).lists;
  for (const Cached::List& list : lists)
    if (list.spelled == query.service.spelled && list.clusters == query.clusters &&
        list.healthy_only == query.healthy_only)
      return list.hosts;
  if (lists.size() == cached_lists_max) lists.erase(lists.begin());
  lists.push_back({query.service.spelled, query.clusters, query.healthy_only, encode(*view, query)});
  return lists.back().hosts;
}

const wire::HostOut* Lists::describe(const core::Entry& entry, const wire::ServiceName& name) {
  if (!model::unpack(*entry.record.registration->payload, payload_)) return nullptr;
  const std::string_view spelling = wire::spelling_of(payload_, name.key);
  if (!spelling.empty() && spelling != name.spelled) return nullptr;
  wire::to_host(payload_, entry.record.metadata_overrides.get(), !spelling.empty(),
                core::zone_of(entry.record, payload_), host_);
  host_.id = entry.id;
  host_.healthy = entry.visible != core::Status::down;
  host_.enabled = entry.visible == core::Status::up || entry.visible == core::Status::down;
  return &host_;
}

std::shared_ptr<const HostList> Lists::encode(const core::ServiceView& view, const ListQuery& query) {
  const std::string grouped = wire::grouped_name(query.names);
  std::string json;
  muster::v1::JsonWriter out(json);
  out.open_array();
  view.for_each([&](const core::EntryPtr& entry) {
    if (describe(*entry, query.service) != nullptr && host_.enabled && (host_.healthy || !query.healthy_only) &&
        (query.clusters.empty() || has_cluster(query.clusters, host_.cluster)))
      wire::write_host(out, host_, grouped);
  });
  out.close_array();
  return finish_host_list(std::move(json));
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

std::vector<core::EntryPtr> Lists::all_at(const wire::ServiceName& name, const wire::Host& address) {
  std::vector<core::EntryPtr> out;
  const core::ServiceViewPtr view = registry_.service(name.key);
  if (!view) return out;
  const std::string_view cluster = address.cluster.empty() ? wire::default_cluster : std::string_view(address.cluster);
  view->for_each([&](const core::EntryPtr& entry) {
    if (describe(*entry, name) == nullptr || host_.ip != address.ip || host_.port != address.port) return;
    if (host_.cluster == cluster || (cluster == wire::default_cluster && spelling(*entry).empty()))
      out.push_back(entry);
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
  const std::uint64_t count = services_.size();
  const std::uint64_t size = std::min(page.size, count);
  const std::uint64_t begin = std::min(std::min(std::max<std::uint64_t>(page.number, 1) - 1, count) * size, count);
  out.count("count", count).key(member).open_array();
  for (std::uint64_t at = begin; at < std::min(begin + size, count); ++at) out.text(services_[at]);
  out.close_array();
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
