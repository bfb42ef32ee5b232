#include <algorithm>
#include <memory>
#include <utility>

#include "server/core/node_impl.hpp"
#include "server/core/values/metadata_undo.hpp"
#include "server/core/values/status_rules.hpp"

// Executes all commands except registrations.
namespace muster::core {
namespace {

/// A removal is idle if the payload does not have its key. It stays in the record, since another node may still have an
/// earlier patch that sets the key. Idle removals do not count towards the limit for entries. Their own limit is this
/// many times higher.
constexpr std::size_t idle_removals_factor = 16;

/// Undone overrides are left out. The limit for idle removals bounds them.
std::size_t text_bytes_of(const Record& record, const MetadataOverrides& metadata_overrides) {
  std::size_t bytes = 0;
  for (const auto& [key, entry] : metadata_overrides)
    if (!is_undone(record, key, entry)) bytes += key.size() + (entry.value ? entry.value->size() : 0);
  return bytes;
}

/// Whether the metadata overrides have more entries than allowed.
bool too_many(const MetadataOverrides& metadata_overrides, std::string_view payload, std::size_t entries_max) {
  if (metadata_overrides.size() <= entries_max) return false;
  model::PayloadView view;
  model::unpack(payload, view);
  const auto is_idle = [&](const auto& item) {
    const auto has_key = [&](const auto& entry) { return entry.first == item.first; };
    return !item.second.value && std::none_of(view.metadata.begin(), view.metadata.end(), has_key);
  };
  const auto idle =
      static_cast<std::size_t>(std::count_if(metadata_overrides.begin(), metadata_overrides.end(), is_idle));
  return metadata_overrides.size() - idle > entries_max || idle > idle_removals_factor * entries_max;
}

/// Returns the overrides that count towards the limits: not those that only stand for a registered value.
MetadataOverrides counted_overrides(const Record& record, const MetadataOverrides* metadata_overrides) {
  MetadataOverrides out = metadata_overrides ? *metadata_overrides : MetadataOverrides{};
  std::erase_if(out, [&](const auto& item) { return item.second.value && is_undone(record, item.first, item.second); });
  return out;
}

}  // namespace

Outcome Node::Impl::answer(Result result, const Slot& slot) const {
  Outcome out;
  out.result = result;
  if (!slot.live) return out;
  out.state.entry = slot.entry;
  out.state.lease = slot.lease;
  out.state.renewed_ms = slot.renewed_ms;
  out.state.dirty_ms = slot.dirty_ms;
  if (slot.other_hosts) out.other_host = slot.other_hosts->alive;
  out.state.expires_ms = time.wall_ms() + (leases.end_of(slot) - time.running()).count() / 1000;
  return out;
}

/// Returns the result for an instance that is not found. A node that does not have the state of its peers yet cannot
/// tell whether the instance exists. A warming node has that state and found nothing, so clients should register again.
Result Node::Impl::unknown() const {
  const NodeState state = startup.state();
  return state == NodeState::cold || state == NodeState::syncing ? Result::not_ready : Result::unknown_instance;
}

Outcome Node::Impl::gone_or_unknown(const Slot* slot) const {
  Outcome out;
  // "Cancelled" is final for a client, so it is answered only while all peers are linked. A missing peer may have
  // accepted a newer incarnation.
  if (slot && !slot->live && is_cancelled(slot->entry->record) && membership.linked() >= settings.peers &&
      !is_cancelled_by_gateway(slot->entry->record))
    out.result = Result::cancelled;
  else
    out.result = unknown();
  return out;
}

Result Node::Impl::renew(const Renew& command) {
  const auto& [key, dirty_ms, rules, from_server, incarnation, report] = command;
  Slot* slot = records.find(key);
  if (report) [[unlikely]]
    return slot && slot->live ? checks.report(*slot, *report) : unknown();
  const bool later_incarnation =
      slot && incarnation && *incarnation > std::max(slot->incarnation, fenced(slot->entry->record));
  if (!slot || !slot->live || later_incarnation) {
    ++counters.renewals_unknown;
    if (slot) slot->answered_unknown = true;
    return later_incarnation ? unknown() : gone_or_unknown(slot).result;
  }
  if (slot->via_gateway && incarnation) return unknown();
  if (incarnation && *incarnation < slot->incarnation) return Result::ignored_as_late;
  if (slot->entry->visible == Status::unknown) {
    if (rules.needs_known_status) return Result::unknown_status;
    if (is_reported_status_replaced(slot->entry->record)) return unknown();  // a registration tells its own status
  }
  if (const OtherHosts::Host* other = slot->other_hosts ? sender_of(*slot, command, hash_of_caller(caller)) : nullptr) {
    report_conflict(*slot, other->place);
    return slot->lease == LeaseState::ok ? Result::replaced : unknown();
  }
  ++counters.renewals;
  slot->renewed_once = true;
  if (via_gateway || slot->via_gateway) note_gateway(*slot);
  crashes.renewed(*slot, caller, /*registered=*/false);
  const bool was_home = leases.is_home(*slot);
  leases.renew(*slot);
  if (!was_home && leases.is_home(*slot)) crashes.became_home(*slot, caller);
  if (!dirty_ms || *dirty_ms == slot->dirty_ms) return Result::unchanged;
  if (*dirty_ms > slot->dirty_ms) return Result::client_is_newer;
  const bool stepped_back = !from_server && time.running() - slot->dirty_received >= retransmission;
  return stepped_back ? unknown() : Result::client_is_older;
}

Outcome Node::Impl::execute(const Renew& command) {
  Outcome out;
  out.result = renew(command);
  if (out.result == Result::client_is_older || out.result == Result::client_is_newer || out.result == Result::replaced)
    return answer(out.result, *records.find(command.key));
  return out;
}

Outcome Node::Impl::execute(const RenewMany& command) {
  Outcome out;
  out.items.reserve(command.keys.size());
  for (const Key& key : command.keys) out.items.push_back(renew(Renew{.key = key}));
  return out;
}

Outcome Node::Impl::execute(const Cancel& command) {
  Slot* slot = records.find(command.key);
  Outcome out;
  if (!slot || !slot->live) {
    out.result = unknown();
    return out;
  }
  if (command.incarnation && *command.incarnation < slot->incarnation) return answer(Result::ignored_as_late, *slot);
  ++counters.cancels;
  Tombstone tombstone;
  tombstone.fenced = std::max({slot->incarnation, slot->entry->record.registration->incarnation, Incarnation{1}});
  out.state.entry = slot->entry;
  slot->fenced_at = time.running();
  slot->answered_unknown = false;
  tombstone.cancelled = records.next_version(slot->entry->record);
  remove(*slot, tombstone);
  return out;
}

Outcome Node::Impl::execute(const SetStatus& command) {
  Slot* slot = records.find(command.key);
  if (!slot || !slot->live) return gone_or_unknown(slot);
  if (command.incarnation && *command.incarnation < slot->incarnation) return answer(Result::ignored_as_late, *slot);
  const bool same = slot->entry->record.registration->reported == command.status;
  if (same) {
    confirm_reported_status(*slot);
  } else {
    Record record = slot->entry->record;
    record.registration->version = records.next_version(record);
    record.registration->reported = command.status;
    records.modify(*slot, std::move(record), Cause::changed);
    crashes.status_set(*slot, caller);
  }
  return answer(same ? Result::unchanged : Result::ok, *slot);
}

Outcome Node::Impl::execute(const PatchMetadata& command) {
  Slot* slot = records.find(command.key);
  if (!slot || !slot->live) return gone_or_unknown(slot);
  Record record = slot->entry->record;
  const Version version = records.next_version(record);
  auto metadata_overrides = record.metadata_overrides ? std::make_shared<MetadataOverrides>(*record.metadata_overrides)
                                                      : std::make_shared<MetadataOverrides>();
  bool same = true;
  for (const auto& [key, value] : command.changes) {
    auto& entry = (*metadata_overrides)[key];
    if (!entry.version || entry.value != value || is_undone(record, key, entry)) {
      entry = {version, value};
      same = false;
    }
  }
  // What is stored may exceed a limit that was lowered since. A patch that adds nothing to it is accepted.
  const MetadataOverrides before = counted_overrides(record, record.metadata_overrides.get());
  const MetadataOverrides after = counted_overrides(record, metadata_overrides.get());
  const auto exceeds = [&](const MetadataOverrides& entries) {
    return too_many(entries, *record.registration->payload, settings.limits.metadata_override_entries);
  };
  const bool entries_full = exceeds(after) && (after.size() > before.size() || !exceeds(before));
  const std::size_t bytes = text_bytes_of(record, after);
  if (entries_full || (bytes > settings.limits.metadata_override_bytes && bytes > text_bytes_of(record, before))) {
    Outcome out;
    out.result = Result::limit_reached;
    out.limit = entries_full ? "limits.metadata_override_entries" : "limits.metadata_override_bytes";
    return out;
  }
  if (!same) {
    record.metadata_overrides = std::move(metadata_overrides);
    write_metadata(*slot, std::move(record));
  }
  return answer(same ? Result::unchanged : Result::ok, *slot);
}

Outcome Node::Impl::execute(const UndoMetadata& command) {
  Slot* slot = records.find(command.key);
  if (!slot || !slot->live) return gone_or_unknown(slot);
  Record record = slot->entry->record;
  const Version version = records.next_version(record);
  if (!undo_metadata(record, command.keys, version)) return answer(Result::unchanged, *slot);
  write_metadata(*slot, std::move(record));
  return answer(Result::ok, *slot);
}

/// An override that repeats the registered value mostly looks the same whether it is undone or not.
void Node::Impl::write_metadata(Slot& slot, Record record) {
  const EntryPtr replaced = slot.entry;
  if (same_content(replaced->record, record))
    records.replace_quietly(slot, std::move(record));
  else
    records.modify(slot, std::move(record), Cause::changed);
  leases.update_scopes(slot, &replaced->record);
}

Outcome Node::Impl::execute(const SetOverride& command) {
  Slot* slot = records.find(command.key);
  const bool orphaned = slot && !slot->live && override_value(slot->entry->record);
  if (!slot || (!slot->live && (!orphaned || command.kind == OverrideKind::status))) return gone_or_unknown(slot);
  auto override_ = std::make_shared<Override>();
  override_->value = command.value;
  override_->reason = command.reason;
  override_->by = command.by.empty() ? records.by() : command.by;
  if (command.ttl)
    override_->until_ms =
        time.wall_ms() + std::chrono::milliseconds(std::min(*command.ttl, model::override_ttl_max)).count();
  if (command.kind == OverrideKind::status) return answer(override_status(*slot, command, *override_), *slot);
  prepare_drain(*slot);
  return answer(overrides.put(*slot, std::move(override_)) ? Result::ok : Result::unchanged, *slot);
}

Outcome Node::Impl::execute(const ClearOverride& command) {
  Slot* slot = records.find(command.key);
  if (!slot || (!slot->live && (!override_value(slot->entry->record) || command.kind == OverrideKind::status)))
    return gone_or_unknown(slot);
  if (override_value(slot->entry->record)) raise_dirty(*slot, command.dirty_ms);
  if (slot->live && has_status_override(slot->entry->record)) {
    clear_status_override(*slot, command);
    return answer(Result::ok, *slot);
  }
  if (!override_value(slot->entry->record) && settings.peers == 0) return answer(Result::unchanged, *slot);
  auto cleared = std::make_shared<Override>();
  cleared->by = records.by();
  const bool changed = overrides.put(*slot, std::move(cleared));
  keep_end_of_override(*slot);
  return answer(changed ? Result::ok : Result::unchanged, *slot);
}

Outcome Node::Impl::execute(const ReadInstance& command) {
  Slot* slot = records.find(command.key);
  if (!slot || !slot->live) return gone_or_unknown(slot);
  Outcome out = answer(Result::ok, *slot);
  if (!is_checked(slot->entry->record)) out.state.not_probed = crashes.not_probed(*slot);
  out.state.evidence = liveness.evidence_for(*slot);
  return out;
}

Outcome Node::Impl::execute(const ReleasePreservation& command) {
  return cluster_preservation.release(command, records.by(), time.now());
}

}  // namespace muster::core
