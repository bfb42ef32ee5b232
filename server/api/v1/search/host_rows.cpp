#include "server/api/v1/search/host_rows.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

#include <boost/unordered/unordered_flat_map.hpp>

#include "server/api/v1/search/segment_facts.hpp"

namespace muster::api::v1 {
namespace {

/// The place of a host in the list.
struct HostPlace {
  InstanceHealth health = InstanceHealth::ok;
  std::string_view address;
};

/// Compares numbers by their values, so that 10.0.0.9 comes before 10.0.0.10.
bool is_address_before(std::string_view a, std::string_view b) {
  const auto [in_a, in_b] = std::ranges::mismatch(a, b);
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  const auto digits_of_a = std::find_if_not(in_a, a.end(), is_digit) - in_a;
  const auto digits_of_b = std::find_if_not(in_b, b.end(), is_digit) - in_b;
  if (in_a == a.end() || in_b == b.end()) return in_b != b.end();
  return std::pair(digits_of_a, *in_a) < std::pair(digits_of_b, *in_b);
}

bool is_host_before(const HostPlace& a, const HostPlace& b) {
  return a.health != b.health ? a.health < b.health : is_address_before(a.address, b.address);
}

struct AbsentDrain {
  SegmentFacts::Host host;
  const core::OrphanedOverride* orphaned = nullptr;
};

/// Leaves out those whose host this node does not know.
std::vector<AbsentDrain> absent_drains_in(const RegistryMoment& moment) {
  std::vector<AbsentDrain> out;
  for (const AbsentInstance& absent : moment.absent) {
    if (!absent.last || !absent.last->record.registration ||
        core::override_value(absent.orphaned.as_record()) != core::Status::out_of_service)
      continue;
    SegmentFacts::Host host = SegmentFacts::Host::of(*absent.last->record.registration->payload);
    if (!host.address.empty()) out.push_back({std::move(host), &absent.orphaned});
  }
  return out;
}

/// Visits the instances that have a host, in the order of their services.
template <class Visit>
void for_each_hosted(const RegistryMoment& moment, const Visit& visit) {
  for (const core::LeasedSegment& leased : moment.segments) {
    const SegmentFacts& facts = SegmentFacts::of(*leased.segment);
    const std::vector<SegmentFacts::Host>& hosts = facts.hosts();
    for (std::size_t row = 0; row < hosts.size(); ++row)
      if (!hosts[row].address.empty()) visit(hosts[row], facts.row(leased, row), leased.segment->entries[row]);
  }
}

/// Returns the hosts that have the words, in no order. It keeps little of each, since all instances may have their own.
std::vector<HostPlace> places_of_hosts(const RegistryMoment& moment, const std::vector<AbsentDrain>& absent,
                                       const std::vector<std::string>& words) {
  struct Seen {
    InstanceHealth health = InstanceHealth::ok;
    bool matches = false;
  };
  boost::unordered_flat_map<std::string_view, Seen> seen;
  const auto note = [&](const SegmentFacts::Host& host, InstanceHealth health) {
    Seen& one = seen[host.address];
    one.health = std::min(one.health, health);
    one.matches =
        one.matches || std::ranges::all_of(words, [&](const std::string& word) {
          return host.address.find(word) != std::string::npos || folded(host.name).find(word) != std::string::npos;
        });
  };
  for_each_hosted(moment, [&](const SegmentFacts::Host& host, const InstanceFacts& facts, const core::EntryPtr&) {
    note(host, facts.health());
  });
  for (const AbsentDrain& drain : absent) note(drain.host, InstanceHealth::paused);
  std::vector<HostPlace> places;
  places.reserve(seen.size());
  for (const auto& [address, one] : seen)
    if (one.matches) places.push_back({one.health, address});
  return places;
}

void fill_host_rows(const RegistryMoment& moment, const std::vector<AbsentDrain>& absent, std::vector<HostRow>& rows) {
  struct Filling {
    HostRow* row = nullptr;
    std::string_view last_service = {};
  };
  boost::unordered_flat_map<std::string_view, Filling> by_address;
  for (HostRow& row : rows) by_address[row.address].row = &row;
  for_each_hosted(moment, [&](const SegmentFacts::Host& host, const InstanceFacts& facts, const core::EntryPtr& entry) {
    const auto found = by_address.find(host.address);
    if (found == by_address.end()) return;
    HostRow& row = *found->second.row;
    row.counts.add(facts);
    if (row.name.empty()) row.name = host.name;
    if (facts.drained && !row.drained) row.drained = entry->record;
    if (std::exchange(found->second.last_service, *entry->service) == *entry->service) return;
    if (++row.services_total <= HostRow::services_max) row.services.emplace_back(*entry->service);
  });
  for (const AbsentDrain& drain : absent) {
    const auto found = by_address.find(drain.host.address);
    if (found == by_address.end()) continue;
    HostRow& row = *found->second.row;
    ++row.absent_drains;
    if (row.name.empty()) row.name = drain.host.name;
    if (!row.drained) row.drained = drain.orphaned->as_record();
  }
}

}  // namespace

FoundHosts find_hosts(const RegistryMoment& moment, const PageQuery& query) {
  const std::vector<AbsentDrain> absent = absent_drains_in(moment);
  std::vector<HostPlace> places = places_of_hosts(moment, absent, query.words);
  FoundHosts found;
  for (const HostPlace& place : places) {
    ++found.by_health.at(static_cast<std::size_t>(place.health));
    found.total += query.health.passes(place.health) ? 1 : 0;
  }
  const HostPlace after{static_cast<InstanceHealth>(query.after.rank), query.after.service};
  std::erase_if(places, [&](const HostPlace& place) {
    return !query.health.passes(place.health) || !is_host_before(after, place);
  });
  const auto end = places.begin() + static_cast<std::ptrdiff_t>(std::min(places.size(), query.limit + 1));
  std::partial_sort(places.begin(), end, places.end(), is_host_before);
  for (auto place = places.begin(); place != end; ++place)
    found.rows.push_back({.address = std::string(place->address), .health = place->health});
  fill_host_rows(moment, absent, found.rows);
  return found;
}

}  // namespace muster::api::v1
