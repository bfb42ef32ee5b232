#include "server/api/dns/hosts.hpp"

#include <algorithm>
#include <memory>
#include <string>

#include "proto/dns/records.hpp"
#include "proto/model/ascii.hpp"
#include "server/core/values/metadata_undo.hpp"

namespace muster::api::dns {
namespace {

struct HostRow {
  std::string path;
  const core::Entry* entry = nullptr;
};
using HostIndex = std::vector<HostRow>;  ///< ordered by path

/// The name backwards, and a dot. So the paths of its children begin with it.
std::string host_path(std::string_view name) {
  return model::to_lower(std::string(name.rbegin(), name.rend())) + '.';
}

HostIndex index_hosts(const core::Segment& segment) {
  HostIndex out;
  model::PayloadView payload;
  for (const core::EntryPtr& entry : segment.entries) {
    if (!model::unpack(*entry->record.registration->payload, payload)) continue;
    const auto add = [&](std::string_view name) {
      if (muster::dns::is_host_name(name)) out.push_back({host_path(name), entry.get()});
    };
    add(payload.address);
    if (payload.host_name != payload.address) add(payload.host_name);
    add(core::registered_value(payload, "consul-node").value_or(""));
  }
  std::ranges::sort(out, {}, &HostRow::path);
  return out;
}

}  // namespace

Host find_host(std::string_view name, const core::RegistryView& registry, std::size_t slot, const Settings& settings) {
  const std::string path = host_path(name);
  Host out;
  model::PayloadView payload;
  for (const core::SegmentPtr& segment : registry.segments) {
    core::Bodies::Value value = segment->bodies.find(slot);
    if (!value) value = segment->bodies.put(slot, std::make_shared<const HostIndex>(index_hosts(*segment)));
    const auto& index = *static_cast<const HostIndex*>(value.get());
    for (auto row = std::ranges::lower_bound(index, path, {}, &HostRow::path);
         row != index.end() && row->path.starts_with(path); ++row) {
      if (!settings.shows(*row->entry->service)) continue;
      out.exists = true;
      if (row->path != path) break;
      model::unpack(*row->entry->record.registration->payload, payload);
      if (Target target; read_host(payload, target)) out.targets.push_back(target);
      if (out.targets.size() == Host::instances_max) return out;
    }
  }
  return out;
}

}  // namespace muster::api::dns
