#include "server/api/v1/search/instance_search.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <tuple>
#include <utility>

#include "server/api/v1/search/hosts.hpp"
#include "server/api/v1/search/segment_facts.hpp"

namespace muster::api::v1 {
namespace {

bool is_one_of(const std::vector<std::string>& values, std::string_view value) {
  return values.empty() || std::find(values.begin(), values.end(), value) != values.end();
}

SegmentRows row_range(std::size_t begin, std::size_t end) {
  return ~SegmentRows() >> (core::Segment::instances_max - (end - begin)) << begin;
}

/// How well a row matches the words, the best first. An address is a field, but may also be a value of metadata.
enum class Match : std::uint8_t { field, value, part };
constexpr std::size_t match_kinds = 3;

/// Narrows the rows of each segment by their service, their exact values, their state and their text. The cheapest
/// comes first.
class InstanceSearch {
 public:
  InstanceSearch(const RegistryMoment& moment, const InstanceQuery& query);

  void add(const core::LeasedSegment& leased);
  Findings finish();

 private:
  bool passes(const InstanceFacts& facts) const;
  SegmentRows by_facts(const core::LeasedSegment& leased, const SegmentFacts& facts) const;
  SegmentRows matches(const core::LeasedSegment& leased, const SegmentFacts& facts) const;
  std::size_t first_row_after_cursor(const core::Segment& segment) const;
  std::size_t rank_of(const InstanceFacts& facts, Match match) const {
    if (query_.order == PageOrder::name) return 0;
    // A suspected instance may be healthy, but it needs an operator as much as a failing one.
    const std::size_t by_health = facts.suspected ? 0 : static_cast<std::size_t>(facts.health());
    return by_health + (query_.order == PageOrder::match ? std::to_underlying(match) * instance_healths.size() : 0);
  }
  bool has_room_for(std::size_t rank) const {
    return rank >= query_.after.rank && by_rank_[rank].size() <= query_.limit;
  }

  const InstanceQuery& query_;
  Conditions conditions_;
  Findings findings_;
  std::array<std::vector<FoundInstance>, match_kinds * instance_healths.size()> by_rank_;
};

InstanceSearch::InstanceSearch(const RegistryMoment& moment, const InstanceQuery& query) : query_(query) {
  add_one_of(conditions_, TermField::id, query.ids);
  if (!query.hosts.empty()) conditions_.push_back(terms_of_hosts(moment, query.hosts));
  add_one_of(conditions_, TermField::zone, query.filter.zones);
  add_one_of(conditions_, TermField::gateway, query.gateways);
  for (const auto& [key, value] : query.filter.metadata)
    conditions_.push_back({term_of(TermField::metadata, value, key)});
}

bool InstanceSearch::passes(const InstanceFacts& facts) const {
  return (!query_.filter.by_status || query_.filter.statuses[static_cast<std::size_t>(facts.status)]) &&
         query_.lease.passes(facts.lease) && query_.health.passes(facts.health()) &&
         query_.drained.value_or(facts.drained) == facts.drained &&
         query_.unreachable.value_or(facts.unreachable) == facts.unreachable &&
         query_.overridden.value_or(facts.overridden) == facts.overridden &&
         query_.reserve.value_or(facts.reserve) == facts.reserve && query_.idle.value_or(facts.idle) == facts.idle &&
         query_.not_responding.value_or(facts.is_not_responding()) == facts.is_not_responding();
}

SegmentRows InstanceSearch::by_facts(const core::LeasedSegment& leased, const SegmentFacts& facts) const {
  SegmentRows wanted;
  if (query_.services.empty()) {
    wanted = row_range(0, leased.segment->entries.size());
  } else {
    for (const SegmentFacts::Run& run : facts.runs())
      if (is_one_of(query_.services, run.service)) wanted |= row_range(run.begin, run.end);
  }
  SegmentRows passing;
  if (leased.marks->empty()) {
    for (const SegmentFacts::Alike& alike : facts.alike())
      if (passes(alike.facts)) passing |= alike.rows;
  } else {
    for (std::size_t row = 0; row < leased.marks->size(); ++row) passing[row] = passes(facts.row(leased, row));
  }
  return passing & wanted;
}

SegmentRows InstanceSearch::matches(const core::LeasedSegment& leased, const SegmentFacts& facts) const {
  SegmentRows rows = ~SegmentRows();
  for (const std::vector<std::uint64_t>& terms : conditions_)
    if (rows.any()) rows &= facts.values().with_one_of(terms);
  if (rows.any()) rows &= by_facts(leased, facts);
  if (!query_.networks.empty() && rows.any()) rows &= facts.values().within(query_.networks);
  return query_.words.empty() || rows.none() ? rows : facts.text().containing(query_.words, rows);
}

std::size_t InstanceSearch::first_row_after_cursor(const core::Segment& segment) const {
  const PageCursor& after = query_.after;
  if (after.service.empty()) return 0;
  const auto is_shown = [&](const core::EntryPtr& entry) {
    return std::tie(*entry->service, entry->id) <= std::tie(after.service, after.id);
  };
  const auto& entries = segment.entries;
  return static_cast<std::size_t>(std::partition_point(entries.begin(), entries.end(), is_shown) - entries.begin());
}

void InstanceSearch::add(const core::LeasedSegment& leased) {
  const core::Segment& segment = *leased.segment;
  const auto may_be_here = [&](const std::string& name) {
    return *segment.entries.front()->service <= name && name <= *segment.entries.back()->service;
  };
  if (!query_.services.empty() && std::ranges::none_of(query_.services, may_be_here)) return;
  const SegmentFacts& facts = SegmentFacts::of(segment);
  const SegmentRows rows = matches(leased, facts);
  if (rows.none()) return;
  const std::size_t first_new = first_row_after_cursor(segment);
  const bool ranks_matches = query_.order == PageOrder::match && !query_.words.empty();
  const SegmentRows exact =
      ranks_matches ? facts.text().equal_to(query_.words, rows, /*or_values=*/true) : SegmentRows();
  const SegmentRows as_field = exact.any() ? facts.text().equal_to(query_.words, exact, /*or_values=*/false) : exact;
  findings_.exact += exact.count();
  const auto may_be_shown = [&](const SegmentFacts::Alike& alike) {
    return has_room_for(rank_of(alike.facts, Match::part)) ||
           (exact.any() && has_room_for(rank_of(alike.facts, Match::value))) ||
           (as_field.any() && has_room_for(rank_of(alike.facts, Match::field)));
  };
  const bool only_counts = leased.marks->empty() && std::ranges::none_of(facts.alike(), may_be_shown);
  std::vector<ServiceMatches>& services = findings_.services;
  for (const SegmentFacts::Run& run : facts.runs()) {
    const SegmentRows of_run = row_range(run.begin, run.end);
    const bool counts_whole = only_counts && (rows & of_run) == of_run;
    Counts counts = counts_whole ? run.counts : Counts{};
    for (std::size_t row = run.begin; !counts_whole && row < run.end; ++row) {
      if (!rows[row]) continue;
      const InstanceFacts found = facts.row(leased, row);
      counts.add(found);
      const std::size_t rank = rank_of(found, as_field[row] ? Match::field : exact[row] ? Match::value : Match::part);
      if (has_room_for(rank) && (rank != query_.after.rank || row >= first_new))
        by_rank_[rank].push_back({segment.entries[row].get(), found, leased.mark(row), rank, exact[row]});
    }
    if (counts.instances == 0) continue;
    findings_.counts.add(counts);
    if (services.empty() || services.back().service != run.service) services.push_back({run.service, 0, 0});
    services.back().matched += counts.instances;
    services.back().matched_up += counts.up();
  }
}

Findings InstanceSearch::finish() {
  for (const std::vector<FoundInstance>& rows : by_rank_)
    findings_.rows.insert(findings_.rows.end(), rows.begin(), rows.end());
  return std::move(findings_);
}

}  // namespace

Findings find_instances(const RegistryMoment& moment, const InstanceQuery& query) {
  InstanceSearch search(moment, query);
  for (const core::LeasedSegment& leased : moment.segments) search.add(leased);
  return search.finish();
}

}  // namespace muster::api::v1
