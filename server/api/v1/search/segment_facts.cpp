#include "server/api/v1/search/segment_facts.hpp"

#include <algorithm>
#include <memory>

#include "server/api/common/slots.hpp"
#include "server/api/v1/instance_document.hpp"
#include "server/api/v1/search/prefetch.hpp"
#include "server/core/values/checked_record.hpp"
#include "server/core/values/copies.hpp"

namespace muster::api::v1 {

SegmentFacts::SegmentFacts(const core::Segment& segment) : segment_(segment) {
  prefetch(segment);
  InstanceDocument document;
  rows_.reserve(segment.entries.size());
  for (const core::EntryPtr& entry : segment.entries) {
    if (runs_.empty() || runs_.back().service != *entry->service)
      runs_.push_back({*entry->service, rows_.size(), rows_.size(), {}});
    document.open(*entry);
    const std::optional<core::Status> override_ = core::override_value(entry->record);
    InstanceFacts& facts = rows_.emplace_back();
    facts.status = entry->visible;
    facts.unreachable =
        (core::is_unreachable(entry->record) && !core::awaits_first_check(entry->record)) || entry->presumed_dead();
    facts.drained = override_ == core::Status::out_of_service;
    facts.overridden = override_.has_value() || document.has_metadata_overrides();
    facts.eureka = !document.payload().native;
    const model::PackedChecks& checks = document.payload().checks;
    facts.probed = !checks.empty() && checks.first().kind != model::CheckKind::ttl;
    facts.suspected = entry->succession != core::Succession::none;
    facts.reserve = entry->standing.rank != core::Rank::own;
    facts.idle = entry->standing.is_idle;
    runs_.back().counts.add(facts);
    runs_.back().end = rows_.size();
    const auto same = std::ranges::find(alike_, facts, &Alike::facts);
    (same != alike_.end() ? *same : alike_.emplace_back(Alike{facts})).rows.set(rows_.size() - 1);
  }
}

const SegmentFacts& SegmentFacts::of(const core::Segment& segment) {
  core::Bodies::Value found = segment.bodies.find(segment_v1_facts);
  if (!found) found = segment.bodies.put(segment_v1_facts, std::make_shared<const SegmentFacts>(segment));
  return *static_cast<const SegmentFacts*>(found.get());
}

InstanceFacts SegmentFacts::row(const core::LeasedSegment& leased, std::size_t row) const {
  InstanceFacts facts = rows_[row];
  facts.lease = leased.mark(row).state;
  return facts;
}

const TextIndex& SegmentFacts::text() const {
  std::call_once(text_built_, [this] { text_.emplace(segment_); });
  return *text_;
}

const ValueIndex& SegmentFacts::values() const {
  std::call_once(values_built_, [this] { values_.emplace(segment_); });
  return *values_;
}

const std::vector<Labels>& SegmentFacts::labels() const {
  std::call_once(labels_built_, [this] {
    InstanceDocument document;
    labels_.resize(runs_.size());
    for (std::size_t run = 0; run < runs_.size(); ++run) {
      for (std::size_t row = runs_[run].begin; row < runs_[run].end; ++row) {
        document.open(*segment_.entries[row]);
        labels_[run].add(document);
      }
    }
  });
  return labels_;
}

const std::vector<SegmentFacts::Host>& SegmentFacts::hosts() const {
  std::call_once(hosts_built_, [this] {
    prefetch(segment_);
    hosts_.reserve(rows_.size());
    for (std::size_t row = 0; row < rows_.size(); ++row) {
      const core::Entry& entry = *segment_.entries[row];
      const bool runs_elsewhere = rows_[row].reserve && core::is_id_of_copy(entry.id);
      hosts_.push_back(runs_elsewhere ? Host() : Host::of(*entry.record.registration->payload));
    }
  });
  return hosts_;
}

SegmentFacts::Host SegmentFacts::Host::of(std::string_view payload) {
  const model::PayloadView view = model::unpacked(payload);
  if (view.address.empty()) return {host_key(view.host_name), {}};
  return {host_key(view.address), view.host_name == view.address ? std::string_view() : view.host_name};
}

}  // namespace muster::api::v1
