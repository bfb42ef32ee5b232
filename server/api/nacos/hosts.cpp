#include "server/api/nacos/hosts.hpp"

#include <map>
#include <tuple>

#include "server/core/values/copies.hpp"
#include "server/core/values/record.hpp"
#include "server/core/values/status_rules.hpp"
#include "server/core/values/weight.hpp"

namespace muster::api::nacos {
namespace {

auto traits_of(std::string_view spelling, const wire::HostOut& host) {
  return std::tuple(spelling, host.cluster, host.healthy, host.enabled, host.dead, host.checks.empty());
}

std::vector<HostGroup> group_hosts(const core::Segment& segment) {
  std::vector<HostGroup> out;
  std::map<decltype(traits_of({}, {})), std::size_t> of_service;
  HostReader reader;
  wire::ServiceName name;
  for (std::size_t row = 0; row < segment.entries.size(); ++row) {
    const core::Entry& entry = *segment.entries[row];
    if (name.key != *entry.service) of_service.clear();
    const std::string_view spelling = reader.spelling(entry);
    name.key = *entry.service;
    name.spelled = spelling;
    wire::HostOut* const host = reader.describe(entry, name);
    if (host == nullptr) continue;
    host->metadata.clear();
    const auto [place, is_new] = of_service.try_emplace(traits_of(spelling, *host), out.size());
    if (is_new) out.push_back({*entry.service, spelling, *host});
    out[place->second].rows.set(row);
  }
  return out;
}

}  // namespace

wire::HostOut* HostReader::describe(const core::Entry& entry, const wire::ServiceName& name) {
  if (!model::unpack(*entry.record.registration->payload, payload_)) return nullptr;
  const std::string_view spelling = wire::spelling_of(payload_, name.key);
  if (!spelling.empty() && spelling != name.spelled) return nullptr;
  wire::to_host(payload_, entry.shown_patches(), !spelling.empty(), core::zone_of(entry.record, payload_), host_);
  if (host_.id.empty()) host_.id = entry.id;
  if (host_.weight_is_scaled && core::registered_value(payload_, "consul-weights"))
    host_.weight =
        std::min(static_cast<double>(core::current_weight(entry, payload_)) / model::usual_weight, wire::weight_max);
  // Two kinds of instances have the reported status DOWN when they have failed: those of another API that have checks,
  // and those that muster-sync has copied from another registry.
  const bool has_failed = entry.visible == core::Status::down &&
                          ((!host_.of_nacos && !host_.checks.empty()) || core::is_id_of_copy(entry.id));
  host_.dead = entry.presumed_dead() || core::is_unreachable(entry.record) || has_failed;
  host_.healthy = entry.visible != core::Status::down && !host_.dead;
  // The reported status DOWN hides a drain, but Nacos's callers must not get the instance.
  const core::Status status = core::status_under(core::override_value(entry.record), entry.record);
  host_.enabled = (status == core::Status::up || status == core::Status::down) &&
                  core::override_value(entry.record) != core::Status::out_of_service && !entry.lacks_share() &&
                  (entry.standing.rank == core::Rank::own || entry.visible == core::Status::up);
  return &host_;
}

std::string_view HostReader::spelling(const core::Entry& entry) {
  if (!model::unpack(*entry.record.registration->payload, payload_)) return {};
  return wire::spelling_of(payload_, *entry.service);
}

const std::vector<HostGroup>& groups_of(const core::Segment& segment, std::size_t slot) {
  return kept_in(segment, slot, group_hosts);
}

void ServiceHosts::for_each_group(const std::function<void(const HostGroup&)>& visit) const {
  for (const core::SegmentPtr& segment : segments)
    for (const HostGroup& group : groups_of(*segment, slot))
      if (has(group)) visit(group);
}

std::uint64_t ServiceHosts::for_each(const IsWanted& is_wanted,
                                     const std::function<void(const core::EntryPtr&, wire::HostOut&)>& visit,
                                     wire::Page page) const {
  HostReader reader;
  std::uint64_t count = 0;
  for (const core::SegmentPtr& segment : segments) {
    decltype(HostGroup::rows) rows;
    for (const HostGroup& group : groups_of(*segment, slot))
      if (has(group) && is_wanted(group.host)) rows |= group.rows;
    if (!touches_page(page, count, rows.count())) {
      count += rows.count();
      continue;
    }
    for (std::size_t row = 0; row < segment->entries.size(); ++row)
      if (rows[row] && page.has(count++)) visit(segment->entries[row], *reader.describe(*segment->entries[row], name));
  }
  return count;
}

}  // namespace muster::api::nacos
