#include "server/app/events/change_details.hpp"

#include <algorithm>
#include <tuple>

namespace muster::app {
namespace {

using api::v1::Aspect;

constexpr std::string_view weight_key = "weight";
constexpr std::string_view catalog_node_key = "consul-node";

const model::Override* drain_of(const core::Record& record) {
  return core::override_value(record) ? record.override_.get() : nullptr;
}

bool same_drain(const model::Override* a, const model::Override* b) {
  if (!a || !b) return a == b;
  return std::tie(a->value, a->reason, a->until_ms) == std::tie(b->value, b->reason, b->until_ms);
}

bool same_endpoint(const model::PayloadView& a, const model::PayloadView& b) {
  return std::tie(a.address, a.host_name, a.port, a.secure_port) ==
         std::tie(b.address, b.host_name, b.port, b.secure_port);
}

/// Compares all keys but the weight.
bool same_metadata(const api::v1::InstanceDocument& a, const api::v1::InstanceDocument& b) {
  const auto &mine = a.all_metadata(), &theirs = b.all_metadata();
  const auto [first, other] = std::mismatch(mine.begin(), mine.end(), theirs.begin(), theirs.end());
  if (first == mine.end() && other == theirs.end()) return true;
  const bool same_key = first != mine.end() && other != theirs.end() && first->first == other->first;
  if (same_key && first->first != weight_key) return false;  // the usual case needs no sorting
  const auto sorted = [](const api::v1::InstanceDocument& document) {
    auto entries = document.all_metadata();
    std::erase_if(entries, [](const auto& entry) { return entry.first == weight_key; });
    std::sort(entries.begin(), entries.end());
    return entries;
  };
  return sorted(a) == sorted(b);
}

}  // namespace

ChangeDetails ChangeReader::read(const core::Change& change) {
  ChangeDetails out;
  const core::Record& record = change.entry->record;
  if (change.circumstance == core::Circumstance::absent) {
    out.changed.add(Aspect::drain);
    if (change.cause == core::Cause::drained) out.drain = drain_of(record);
  }
  if (!record.registration) return out;
  after_.open_as_stored(*change.entry);
  out.address = after_.payload().address;
  out.host_name = after_.payload().host_name;
  out.version = after_.metadata(model::version_key).value_or(std::string_view());
  if (!change.new_status) {
    if (change.earlier && change.earlier->record.metadata_overrides) {  // the removal may have ended them
      before_.open_as_stored(*change.earlier);
      out.version = before_.metadata(model::version_key).value_or(std::string_view());
    }
    return out;
  }
  if (change.old_status && change.old_status != change.new_status) out.changed.add(Aspect::status);
  if (change.cause == core::Cause::drained ||
      (change.earlier && !same_drain(drain_of(change.earlier->record), drain_of(record)))) {
    out.changed.add(Aspect::drain);
    if (change.cause != core::Cause::undrained) out.drain = drain_of(record);  // not those that remain
  }
  if (!change.earlier) return out;

  before_.open_as_stored(*change.earlier);
  if (before_.metadata(weight_key) != after_.metadata(weight_key)) {
    out.changed.add(Aspect::weight);
    out.old_weight = before_.metadata(weight_key).value_or("");
    out.new_weight = after_.metadata(weight_key).value_or("");
  }
  if (!same_metadata(before_, after_)) {
    out.changed.add(Aspect::metadata);
    if (const auto earlier = before_.metadata(model::version_key); earlier && *earlier != out.version)
      out.previous_version = *earlier;
  }
  if (!same_endpoint(before_.payload(), after_.payload())) out.changed.add(Aspect::endpoint);
  // Each update through Consul's catalog starts an incarnation, although no process registers there.
  if (change.earlier->record.registration->incarnation != record.registration->incarnation &&
      !after_.metadata(catalog_node_key))
    out.changed.add(Aspect::incarnation);
  if (before_.payload().checks != after_.payload().checks) out.changed.add(Aspect::check);
  const bool is_written = change.circumstance == core::Circumstance::none;
  if (change.cause == core::Cause::changed && is_written && out.changed.empty()) out.changed.add(Aspect::other);
  return out;
}

}  // namespace muster::app
