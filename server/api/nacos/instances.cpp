#include "server/api/nacos/instances.hpp"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "proto/model/endpoint.hpp"

namespace muster::api::nacos {
namespace {

std::string endpoint_name(std::string_view host, std::uint16_t port) {
  return std::string(host).append(1, ' ').append(std::to_string(port));
}

/// One of them is what wire::to_host() shows. A persistent instance can also be found by its cluster.
void possible_endpoints(const core::Entry& entry, const std::function<void(std::string_view)>& add) {
  thread_local model::PayloadView payload;
  if (!model::unpack(*entry.record.registration->payload, payload)) return;
  const model::Endpoint endpoint = model::endpoint_of(payload);
  const std::uint16_t port = endpoint.tls ? endpoint.port : payload.port.number;
  add(endpoint_name(payload.address, port));
  if (payload.host_name != payload.address) add(endpoint_name(payload.host_name, port));
  if (!payload.checks.empty() && !wire::spelling_of(payload, *entry.service).empty())
    add(payload.zone.empty() ? wire::default_cluster : payload.zone);
}

}  // namespace

Instances::Instances(Registry& registry, std::size_t slot)
    : registry_(registry), by_endpoint_(slot, possible_endpoints) {}

core::ListView Instances::all(const wire::ServiceName& name) {
  core::ListView out;
  if (const core::ServiceViewPtr view = registry_.service(name.key))
    view->for_each([&](const core::EntryPtr& entry) {
      if (describe(*entry, name) != nullptr) out.push_back(entry);
    });
  return out;
}

std::vector<core::EntryPtr> Instances::in_other_clusters(const core::Key& address) const {
  std::vector<core::EntryPtr> out;
  const core::ServiceViewPtr view = registry_.service(address.service);
  if (!view) return out;
  const std::string prefix = address.id + ':';
  const auto is_before = [&](const core::EntryPtr& entry) { return entry->id < prefix; };
  const auto ends_before = [&](const core::SegmentPtr& segment) { return is_before(segment->entries.back()); };
  for (auto segment = std::ranges::partition_point(view->segments, ends_before); segment != view->segments.end();
       ++segment) {
    const auto& entries = (*segment)->entries;
    for (auto entry = std::ranges::partition_point(entries, is_before); entry != entries.end(); ++entry) {
      if (!(*entry)->id.starts_with(prefix)) return out;
      out.push_back(*entry);
    }
  }
  return out;
}

std::vector<core::EntryPtr> Instances::registered_at(const wire::ServiceName& name, wire::Host address) {
  std::vector<core::EntryPtr> out;
  for (;; ++address.number) {
    core::EntryPtr entry = registry_.core().instance({name.key, wire::instance_id(address)}).entry;
    if (!entry) return out;
    if (spelling(*entry) == name.spelled) out.push_back(std::move(entry));
  }
}

core::ListView Instances::persistent_in(const wire::ServiceName& name, std::string_view cluster,
                                        std::size_t count_max) {
  const core::ServiceViewPtr view = registry_.service(name.key);
  if (!view) return {};
  return by_endpoint_.find(view, view->segments, cluster, count_max, [&](const core::Entry& entry) {
    const wire::HostOut* const host = describe(entry, name);
    return host != nullptr && host->is_persistent_of_nacos() && host->cluster == cluster;
  });
}

model::Check Instances::check_of_cluster(const wire::ServiceName& name, std::string_view cluster) {
  const core::ListView found = persistent_in(name, cluster.empty() ? wire::default_cluster : cluster, 1);
  return found.empty() ? wire::usual_check() : describe(*found.front(), name)->checks.first();
}

std::vector<core::EntryPtr> Instances::all_at(const wire::ServiceName& name, const wire::Host& address) {
  const core::ServiceViewPtr view = registry_.service(name.key);
  if (!view) return {};
  return by_endpoint_.find(view, view->segments, endpoint_name(address.ip, address.port), SIZE_MAX,
                           [&](const core::Entry& entry) {
                             const wire::HostOut* const host = describe(entry, name);
                             return host != nullptr && wire::is_at(*host, address);
                           });
}

std::vector<core::EntryPtr> Instances::named_by(const wire::ServiceName& name, const wire::Host& address) {
  std::vector<core::EntryPtr> out = registered_at(name, address);
  if (out.empty()) out = all_at(name, address);
  return out;
}

}  // namespace muster::api::nacos
