#include "server/api/v1/instance_document.hpp"

#include <algorithm>

#include "server/core/encoding/author.hpp"
#include "server/core/encoding/dated_writes.hpp"
#include "server/core/encoding/drain_ledger.hpp"
#include "server/core/encoding/shown_reason.hpp"
#include "server/core/values/record.hpp"
#include "server/core/values/weight.hpp"
#include "server/core/values/write_times.hpp"

namespace muster::api::v1 {
namespace {

void apply_metadata_overrides(std::vector<std::pair<std::string_view, std::string_view>>& metadata,
                              const core::MetadataOverrides& metadata_overrides) {
  for (const auto& [key, change] : metadata_overrides) {
    const auto place = std::find_if(metadata.begin(), metadata.end(),
                                    [name = std::string_view(key)](const auto& entry) { return entry.first == name; });
    if (!change.value) {
      if (place != metadata.end()) metadata.erase(place);
    } else if (place != metadata.end()) {
      place->second = *change.value;
    } else {
      metadata.emplace_back(key, *change.value);
    }
  }
}

}  // namespace

muster::v1::OverrideOut override_out(const core::Record& record) {
  const auto author = [](const std::string& stored) { return std::string(core::author_as_written(stored)); };
  const core::Override& shown = *record.override_;
  muster::v1::OverrideOut out{*shown.value, core::shown_reason(shown),    author(shown.by), shown.until_ms,
                              {},           core::is_author_via(shown.by)};
  if (!core::has_owned_drains(record)) return out;
  out.by.clear();
  for (const auto& [owner, drain] : core::overrides_by_owner(record)) {
    if (std::ranges::count(out.drains, author(drain.by), &muster::v1::DrainOut::by) == 0)
      out.by.append(out.by.empty() ? "" : ", ").append(author(drain.by));
    out.drains.push_back({owner, *drain.value, std::string(core::reason_as_written(drain.reason)), author(drain.by),
                          drain.until_ms, core::is_author_via(drain.by)});
  }
  return out;
}

void InstanceDocument::open(const core::Entry& entry, const core::MetadataOverrides* patches) {
  entry_ = &entry;
  last_check_.reset();
  model::unpack(*entry.record.registration->payload, payload_);
  metadata_.assign(payload_.metadata.begin(), payload_.metadata.end());
  metadata_overrides_.clear();
  if (patches != nullptr) apply_metadata_overrides(metadata_, *patches);
  if (!entry.record.metadata_overrides) return;
  for (const auto& [key, change] : *entry.record.metadata_overrides) {
    const auto registered = core::registered_value(payload_, key);
    if (change.value != registered || (key == "zone" && zone() != model::effective_zone(payload_)))
      metadata_overrides_.push_back({key, change.value, registered, core::time_of_write(entry.record, change.version)});
  }
}

void InstanceDocument::add_last_check(const core::Node& node) {
  if (payload_.checks.empty()) return;
  const core::LastCheck last = node.last_check(entry_->key());
  if (last.at_ms == 0) return;
  last_check_ = {last.result, last.at_ms, node.address_of(last.node),
                 last.witness ? node.address_of(last.witness) : ""};
}

std::optional<std::string_view> InstanceDocument::metadata(std::string_view key) const {
  for (const auto& [name, value] : metadata_)
    if (name == key) return value;
  return std::nullopt;
}

muster::v1::InstanceOut InstanceDocument::content(core::LeaseState state) const {
  const core::Registration& registration = *entry_->record.registration;
  muster::v1::InstanceOut out;
  out.service = *entry_->service;
  out.id = entry_->id;
  out.payload = &payload_;
  out.metadata = metadata_;
  out.metadata_overrides = metadata_overrides_;
  out.zone = zone();
  out.visible = entry_->visible;
  out.reported = registration.reported;
  if (entry_->record.override_ && entry_->record.override_->value) out.override_ = override_out(entry_->record);
  if (core::is_unreachable(entry_->record) && !core::awaits_first_check(entry_->record)) {
    const core::Unreachable& unreachable = *entry_->record.unreachable;
    out.unreachable = {core::time_of_write(entry_->record, unreachable.version), unreachable.reason};
    if (entry_->succession == core::Succession::hides)
      out.unreachable->reason = core::reason_of(core::Evidence::check_succeeded);
  } else if (entry_->presumed_dead()) {
    out.unreachable = {core::WallMs{entry_->presumed_dead_s} * 1000, core::reason_of_presumption(*entry_)};
  }
  out.fails_open = entry_->visible == core::Status::up && entry_->standing.doubt == core::Doubt::failing;
  if (const auto& allotment = entry_->allotment)
    out.share = {allotment->share, core::weight_of(entry_->record, payload_).passing, allotment->is_drained};
  out.lease = registration.lease;
  out.lease_state = core::to_string(state);
  out.incarnation = registration.incarnation;
  out.registered_ms = entry_->times.registered_ms;
  out.updated_ms = entry_->times.updated_ms;
  out.up_since_ms = entry_->times.up_since_ms;
  return out;
}

void InstanceDocument::write(muster::v1::JsonWriter& out, core::LeaseState state) const {
  muster::v1::write_instance(out, content(state));
}

void InstanceDocument::write(muster::v1::JsonWriter& out, const core::InstanceState& state, core::WallMs now_ms,
                             std::span<const std::string> warnings) const {
  muster::v1::InstanceOut document = content(state.lease);
  document.live = {state.renewed_ms, state.expires_ms, now_ms, core::shown_version(entry_->record)};
  if (state.not_probed.obstacle != core::ProbeObstacle::none)
    document.not_probed = {state.not_probed.since_ms, core::reason_of(state.not_probed.obstacle)};
  if (state.evidence) document.evidence = {core::to_string(*state.evidence), core::reason_of(*state.evidence)};
  if (state.successor) {
    document.successor_service = *state.successor->service;
    document.successor_id = state.successor->id;
  }
  document.last_check = last_check_ ? &*last_check_ : nullptr;
  document.warnings = warnings;
  muster::v1::write_instance(out, document);
}

void InstanceDocument::write_receipt(muster::v1::JsonWriter& out, const core::InstanceState& state, core::WallMs now_ms,
                                     std::span<const std::string> warnings, std::string_view sent) const {
  const muster::v1::InstanceOut whole = content(state.lease);
  model::PayloadView payload;
  payload.data_center = "MyOwn";
  if (!sent.empty()) model::unpack(sent, payload);
  muster::v1::InstanceOut shown;  // field by field, so that a new field stays hidden
  shown.service = whole.service;
  shown.id = whole.id;
  shown.payload = &payload;
  shown.metadata = payload.metadata;
  shown.visible = whole.visible;
  shown.reported = whole.reported;
  if (whole.override_) shown.override_ = {whole.override_->value, {}, {}, whole.override_->until_ms};
  shown.lease = whole.lease;
  shown.lease_state = whole.lease_state;
  shown.incarnation = whole.incarnation;
  shown.registered_ms = whole.registered_ms;
  shown.updated_ms = whole.updated_ms;
  shown.up_since_ms = whole.up_since_ms;
  shown.live = {state.renewed_ms, state.expires_ms, now_ms, core::shown_version(entry_->record)};
  shown.warnings = warnings;
  muster::v1::write_instance(out, shown);
}

}  // namespace muster::api::v1
