#include "server/api/eureka/entry_out.hpp"

#include <algorithm>

#include "proto/model/service_name.hpp"

namespace muster::api::eureka {
namespace {

/// The work of encoding an instance besides its payload: keys, times, and access to its memory.
constexpr std::size_t work_fixed = 256;

std::string_view action_name(core::Action action) {
  switch (action) {
    case core::Action::added:
      return "ADDED";
    case core::Action::modified:
      return "MODIFIED";
    case core::Action::deleted:
      return "DELETED";
  }
  return {};
}

bool has_key(const std::vector<std::pair<std::string_view, std::string_view>>& metadata, std::string_view key) {
  return std::any_of(metadata.begin(), metadata.end(), [key](const auto& item) { return item.first == key; });
}

/// Clients only need to know which instance to remove. All keys stay, since some clients demand them.
void shrink_removed(muster::eureka::InstanceOut& shown, model::PayloadView& payload) {
  if (!payload.id_given) return;  // Spring makes the id from the metadata
  const auto clear = [&](std::string_view& url, model::OptionalText field) {
    if (!std::exchange(url, {}).empty()) payload.empty_texts.set(field, true);
  };
  clear(payload.home_page_url, model::OptionalText::home_page_url);
  clear(payload.status_page_url, model::OptionalText::status_page_url);
  clear(payload.health_check_url, model::OptionalText::health_check_url);
  clear(payload.secure_health_check_url, model::OptionalText::secure_health_check_url);
  shown.metadata = {};
  shown.registered_ms = shown.renewed_ms = shown.evicted_ms = shown.up_since_ms = shown.updated_ms = shown.dirty_ms = 0;
}

}  // namespace

void EntryWriter::write(std::string& out, const core::Entry& entry, Format format, Shape shape) {
  muster::eureka::write_instance(out, describe(entry), format, shape);
}

void EntryWriter::write_single(std::string& out, const core::InstanceState& state, Format format) {
  muster::eureka::write_single(out, describe(state), format);
}

muster::eureka::InstanceOut EntryWriter::describe(const core::InstanceState& state) {
  muster::eureka::InstanceOut shown = describe(*state.entry);
  shown.renewed_ms = state.renewed_ms;
  shown.dirty_ms = payload_.native ? native_dirty_ms(state.dirty_ms, shown) : state.dirty_ms;
  return shown;
}

std::string_view EntryWriter::app_of(const core::Entry& entry) {
  // Instances of a service share its name, so most calls compare one pointer.
  if (service_ != entry.service) {
    service_ = entry.service;
    app_ = model::upper_name(*entry.service);
  }
  return app_;
}

muster::eureka::InstanceOut EntryWriter::describe(const core::Entry& entry) {
  const std::optional<core::Registration>& registration = entry.record.registration;
  if (!registration || !registration->payload || !model::unpack(*registration->payload, payload_)) {
    payload_ = model::PayloadView{};
    payload_.host_name = entry.id;
    payload_.data_center = "MyOwn";
  }
  if (payload_.native) native_defaults_.apply(payload_, entry.id, core::zone_of(entry.record, payload_));
  apply_metadata_overrides(entry);
  muster::eureka::InstanceOut shown;
  shown.app = app_of(entry);
  shown.id = entry.id;
  shown.payload = &payload_;
  shown.metadata = metadata_.empty() ? payload_.metadata : metadata_;
  shown.status = shown_status(entry, presentation_);
  shown.overridden = core::override_value(entry.record).value_or(model::Status::unknown);
  if (registration) {
    shown.lease = registration->lease;
    shown.dirty_ms = registration->dirty_ms;
  }
  if (!payload_.checks.empty()) shown.lease = {};  // the endless one would overflow at a Java server
  shown.registered_ms = entry.times.registered_ms;
  shown.renewed_ms = entry.times.renewed_ms;
  shown.evicted_ms = entry.times.evicted_ms;
  shown.up_since_ms = entry.times.up_since_ms;
  shown.updated_ms = entry.times.updated_ms;
  if (payload_.native) shown.dirty_ms = native_dirty_ms(shown.dirty_ms, shown);
  if (const std::uint32_t interval_s = presentation_.native_interval_s; payload_.native && interval_s != 0)
    shown.lease = {interval_s, std::max(shown.lease.duration_s, 3 * interval_s)};
  shown.action = action_name(entry.action);
  shown.coordinating = !presentation_.own_id.empty() && entry.id == presentation_.own_id;
  if (presentation_.shrinks_removed && entry.action == core::Action::deleted) shrink_removed(shown, payload_);
  return shown;
}

/// Leaves metadata_ empty if the metadata of the payload can be written unchanged.
void EntryWriter::apply_metadata_overrides(const core::Entry& entry) {
  metadata_.clear();
  const core::MetadataOverrides* metadata_overrides = entry.shown_patches();
  const bool patched = metadata_overrides != nullptr && !metadata_overrides->empty();
  const bool zone = !payload_.zone.empty();
  if (!patched && !zone) return;
  for (const auto& item : payload_.metadata)
    if (!patched || !metadata_overrides->contains(item.first)) metadata_.push_back(item);
  if (patched) {
    for (const auto& [key, change] : *metadata_overrides)
      if (change.value) metadata_.emplace_back(key, *change.value);
  }
  if (zone && !has_key(metadata_, "zone")) metadata_.emplace_back("zone", payload_.zone);
  // Overrides removed everything: the metadata of the payload must not be written.
  if (metadata_.empty()) payload_.metadata.clear();
}

model::Status shown_status(const core::Entry& entry, const Presentation& presentation) {
  const bool rests =
      presentation.resting && entry.visible == model::Status::up && presentation.resting->contains(entry.key());
  return rests ? model::Status::out_of_service : entry.visible;
}

core::EntryPtr with_action(const core::EntryPtr& entry, core::Action action) {
  if (entry->action == action) return entry;
  auto copy = std::make_shared<core::Entry>(*entry);
  copy->action = action;
  return copy;
}

std::size_t work_of(const core::Entry& entry) {
  const auto& registration = entry.record.registration;
  return work_fixed + (registration && registration->payload ? registration->payload.size() : 0);
}

}  // namespace muster::api::eureka
