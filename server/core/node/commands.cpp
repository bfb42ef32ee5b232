#include "server/core/node/commands.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <memory>
#include <set>
#include <string_view>
#include <utility>
#include <variant>

#include "proto/model/utf8.hpp"
#include "server/core/base/guesses.hpp"
#include "server/core/base/rules.hpp"
#include "server/core/encoding/author.hpp"
#include "server/core/encoding/dated_writes.hpp"
#include "server/core/encoding/default_owners.hpp"
#include "server/core/encoding/stored_requests.hpp"
#include "server/core/merge/check_parts.hpp"
#include "server/core/merge/patches.hpp"
#include "server/core/values/copies.hpp"
#include "server/core/values/gateway.hpp"
#include "server/core/values/record.hpp"
#include "server/core/values/replacement.hpp"
#include "server/core/values/status_rules.hpp"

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
  const model::PayloadView view = model::unpacked(payload);
  const auto is_idle = [&](const auto& item) { return !item.second.value && !registered_value(view, item.first); };
  const auto idle = static_cast<std::size_t>(std::ranges::count_if(metadata_overrides, is_idle));
  return metadata_overrides.size() - idle > entries_max || idle > idle_removals_factor * entries_max;
}

/// Returns the overrides that count towards the limits: not those that only stand for a registered value.
MetadataOverrides counted_overrides(const Record& record, const MetadataOverrides* metadata_overrides) {
  MetadataOverrides out = metadata_overrides ? *metadata_overrides : MetadataOverrides{};
  std::erase_if(out, [&](const auto& item) { return item.second.value && is_undone(record, item.first, item.second); });
  return out;
}

/// What is kept of a reason, or of the note of a check, however short the memory is.
constexpr std::size_t short_text_bytes_max = 128;

/// An instance can always be taken out of service, since one short drain adds little to it. It remembers ended drains
/// too, so a series of made-up owners does not count.
bool is_small_drain(const SetOverride& command, const Record& record) {
  if (command.reason.size() + command.by.size() > short_text_bytes_max) return false;
  if (command.owner.empty() || !has_drain_ledger(record)) return true;
  if (has_owned_drains(record)) return overrides_by_owner(record).contains(command.owner);
  return is_default_owner(command.owner, name_of_author(command.by));
}

/// Nothing tells whose a drain is that an anonymous caller has set from another address, or that 0.7.0 has stored
/// without an owner. An override to UP is no drain, so any caller may end it. But a status or a maintenance that keeps
/// calls away belongs to the API that has set it.
bool may_be_callers_drain(const std::string& caller, const std::string& owner, const Override& set) {
  if (!owner.empty()) return is_anonymous_owner(owner) && drain_kind_of(owner) == drain_kind_of(caller);
  return set.value == Status::up || (!set.ends_with_cancel && purpose_of(set) == Purpose::other);
}

/// Returns the owners of the drains that may be the caller's. If it has one under its own name, the others count only
/// with the same reason, as after a retry from another address. Otherwise those that were already there when it last
/// drained or undrained the instance belong to another procedure.
std::vector<std::string> owners_that_may_be(const std::string& caller, const Record& record) {
  const OverridesByOwner all = overrides_by_owner(record);
  const auto own = all.find(caller);
  const Version last_own = DrainLedger::of(record).writes[caller].version;
  const auto is_of_procedure = [&](const Override& set) {
    return own == all.end() ? first_set(set) > last_own : !set.reason.empty() && set.reason == own->second.reason;
  };
  std::vector<std::string> out;
  for (const auto& [owner, set] : all)
    if (owner == caller || (may_be_callers_drain(caller, owner, set) && is_of_procedure(set))) out.push_back(owner);
  return out;
}

Version version_of_override(const Slot* slot) {
  return slot != nullptr && slot->entry->record.override_ ? slot->entry->record.override_->version : Version{};
}

bool is_late_copy(const Register& command, const Slot& slot) {
  const Record& record = slot.entry->record;
  if (slot.live && is_checked(record)) return true;  // the server has only a copy of it, with a lease
  if (slot.live) return command.only_if_unknown || (command.dirty_ms && *command.dirty_ms < slot.claims.dirty_ms());
  if (!record.tombstone || slot.archived) return false;
  if (command.only_if_unknown) return true;
  if (!is_cancelled(record) || slot.claims.was_told_to_register()) return false;
  const std::int64_t cancelled_ms = record.registration
                                        ? std::max(slot.claims.dirty_ms(), record.registration->dirty_ms)
                                        : static_cast<std::int64_t>(fenced(record));
  return command.dirty_ms.value_or(0) <= cancelled_ms;
}

bool misses_its_instance(Result result) {
  return result == Result::unknown_instance || result == Result::ignored_as_late || result == Result::cancelled;
}

bool is_free(Replacement replacement) {
  return replacement == Replacement::left || replacement == Replacement::evicted ||
         replacement == Replacement::restored;
}

/// Adds to the outcome of a refused write what has become of the process that took the id. `slot` may be null.
Outcome with_replacement(Outcome out, const Slot* slot, std::optional<Incarnation> incarnation) {
  if (!incarnation || !misses_its_instance(out.result)) return out;
  out.replacement = Replacement::unknown;
  if (slot == nullptr) return out;
  out.replacement = replacement_of(slot->entry->record, *incarnation);
  if (is_free(out.replacement)) out.next_incarnation = incarnation_for_start(slot->entry->record, *incarnation);
  return out;
}

/// Whether a write comes from a later process, and would reach the earlier one that has returned in its place.
bool would_reach_stand_in(const Slot& slot, std::optional<Incarnation> incarnation) {
  return incarnation && stands_in_for(slot.entry->record, *incarnation);
}

/// Answers a refused heartbeat, and invites its process to return if it may. `slot` may be null.
Outcome refused_renewal(Result result, Slot* slot, Incarnation incarnation) {
  Outcome out = with_replacement({.result = result}, slot, incarnation);
  if (is_free(out.replacement)) {
    out.next_incarnation = incarnation_for_return(slot->entry->record, incarnation);
    slot->claims.note_offer(out.next_incarnation);
  }
  return out;
}

}  // namespace

Outcome Commands::run(const Command& command, const Caller* caller) {
  caller_ = caller;
  if (caller) records_.set_by(caller->name());
  if (const auto* cancel = std::get_if<Cancel>(&command); caller && cancel && !cancel->reason.empty())
    records_.set_by(author_with_remark(caller->name(), cancel->reason));
  if (caller && caller->keeps_connection) detector_.connections().note_kept(*caller);
  Outcome outcome = is_gateway(caller) ? execute_from_gateway(command, key_of_command(command)) : dispatch(command);
  caller_ = nullptr;
  records_.set_by({});
  return outcome;
}

/// If it were inlined, dispatch() would save its registers for each heartbeat too.
template <class Write>
Outcome Commands::execute_and_charge(const Write& command) {
  const Catalog& catalog = records_.catalog();
  const std::size_t instances = catalog.live(), bytes = catalog.live_bytes();
  Outcome outcome = execute(command);
  if (catalog.live() == instances) budget_.charge_change(bytes);
  return outcome;
}

Outcome Commands::dispatch(const Command& command) {
  if (const auto* renewal = std::get_if<Renew>(&command)) return execute(*renewal);
  return std::visit([this](const auto& each) { return execute_and_charge(each); }, command);
}

/// Answers a request to end something that this node does not have, if there is no room to remember that. It is done
/// unless a missing peer may have it.
Outcome Commands::answer_without_remembering(const Slot& slot) {
  return is_peer_missing() ? budget_.refuse() : answer(Result::unchanged, slot);
}

/// Applies the rules of gateway.hpp to the command.
Outcome Commands::execute_from_gateway(Command command, const Key& key) {
  records_.set_by(author_via(caller_->name()));
  Slot* slot = records_.find(key);
  if (auto* const registration = std::get_if<Register>(&command)) {
    if (slot != nullptr && is_late_copy(*registration, *slot)) return answer(Result::ignored_as_late, *slot);
    // A repeated registration must not bring back an override that has ended since.
    if (slot != nullptr && slot->live && slot->entry->record.override_ &&
        registration->dirty_ms == slot->claims.dirty_ms())
      registration->override_.reset();
  } else if (auto* const renewal = std::get_if<Renew>(&command)) {
    renewal->from_server = true;
  } else if (auto* const set = std::get_if<SetOverride>(&command)) {
    // If the timestamp were raised without its registration, no heartbeat would show that one is missing.
    set->dirty_ms.reset();
    set->by.clear();
  } else if (auto* const clear = std::get_if<ClearOverride>(&command)) {
    clear->dirty_ms.reset();
  }
  const Version before = version_of_override(slot);
  Outcome outcome = dispatch(command);
  slot = records_.find(key);
  if (slot != nullptr && slot->live && version_of_override(slot) != before && !has_owned_drains(slot->entry->record))
    records_.set_field(*slot, field::override_by_gateway);
  return outcome;
}

/// Returns the result for an instance that is not found. A node that does not have the state of its peers yet cannot
/// tell whether the instance exists. A warming node has that state and found nothing, so clients should register again.
Result Commands::unknown() const {
  const NodeState state = startup_.state();
  return state == NodeState::cold || state == NodeState::syncing ? Result::not_ready : Result::unknown_instance;
}

Outcome Commands::gone_or_unknown(const Slot* slot) const {
  Outcome out;
  out.result = unknown();
  // A missing peer may have accepted a newer registration. But "unknown" would make the client undo the cancel.
  if (slot && !slot->live && !slot->archived && is_cancelled(slot->entry->record) &&
      (out.result != Result::not_ready || membership_.linked() >= settings_.peers) &&
      !is_cancelled_by_gateway(slot->entry->record))
    out.result = Result::cancelled;
  return out;
}

Result Commands::take_report(Slot& slot, const CheckReport& report) {
  if (report.note.size() > short_text_bytes_max && !budget_.has_room_for_rollouts()) {
    CheckReport shortened = report;
    shortened.note = model::utf8_prefix(report.note, short_text_bytes_max);
    return take_report(slot, shortened);
  }
  const Result result = checks_.report(slot, report, caller_);
  if (executed(result)) successors_.heard_from(slot);
  return result;
}

Result Commands::renew(const Renew& command) {
  const auto& [key, dirty_ms, rules, from_server, incarnation, report] = command;
  Slot* slot = records_.find(key);
  if (report) [[unlikely]]
    return slot && slot->live ? take_report(*slot, *report) : unknown();
  const bool later_incarnation = slot && incarnation && *incarnation > slot->claims.incarnation() &&
                                 (slot->live || *incarnation > cancelled_incarnation(slot->entry->record));
  if (!slot || !slot->live || later_incarnation) {
    ++counts_.renewals_unknown;
    if (slot) slot->claims.note_told_to_register();
    return later_incarnation ? unknown() : gone_or_unknown(slot).result;
  }
  if (slot->via_gateway && incarnation) return unknown();
  if (slot->claims.is_replaced(incarnation)) return Result::ignored_as_late;
  if (slot->entry->visible == Status::unknown) {
    if (rules.needs_known_status) return Result::unknown_status;
    if (replaced_status(slot->entry->record)) return unknown();  // a registration tells its own status
  }
  if (const OtherHosts::Host* other =
          slot->other_hosts.any() && applies(Guess::other_host)
              ? slot->other_hosts.sender_of(command, hash_of_caller(caller_), slot->claims.dirty_ms())
              : nullptr) {
    registrations_.report_conflict(*slot, other->place);
    return !slot->is_overdue() ? Result::replaced : unknown();
  }
  // The client may have moved. If its next registration is refused, it must not keep its old address alive.
  if (dirty_ms && *dirty_ms > slot->claims.dirty_ms() && budget_.is_full()) return Result::client_is_newer;
  ++counts_.renewals;
  if (is_gateway(caller_) || slot->via_gateway) registrations_.note_gateway(*slot, caller_);
  if (slot->may_share_port && is_checked(slot->entry->record) && !is_gateway(caller_)) successors_.heard_from(*slot);
  detector_.renew(*slot, caller_, /*is_registration=*/false);
  if (!dirty_ms || *dirty_ms == slot->claims.dirty_ms()) return Result::unchanged;
  if (*dirty_ms > slot->claims.dirty_ms()) return Result::client_is_newer;
  const bool stepped_back = !from_server && !slot->claims.expects_retransmissions(time_.running());
  return stepped_back ? unknown() : Result::client_is_older;
}

Outcome Commands::execute(const Register& command) {
  Outcome out = registrations_.execute(command, caller_);
  if (misses_its_instance(out.result)) [[unlikely]] {
    const Slot* slot = records_.find(command.key);
    out = with_replacement(std::move(out), slot, command.incarnation);
    // Without an incarnation, a new process would share the registered one, and its leaving would end both for good.
    if (command.incarnation && slot != nullptr && slot->live && slot->claims.incarnation() < model::incarnation_max)
      out.next_incarnation =
          std::max(slot->claims.incarnation() + 1, incarnation_for_start(slot->entry->record, *command.incarnation));
  }
  return out;
}

Outcome Commands::execute(const Renew& command) {
  Outcome out;
  out.result = renew(command);
  if (out.result == Result::unchanged) [[likely]]
    return out;
  if (out.result == Result::client_is_older || out.result == Result::client_is_newer || out.result == Result::replaced)
    out = answer(out.result, *records_.find(command.key));
  else if (command.incarnation)
    out = refused_renewal(out.result, records_.find(command.key), *command.incarnation);
  return out;
}

Outcome Commands::execute(const RenewMany& command) {
  Outcome out;
  out.items.reserve(command.keys.size());
  for (const Key& key : command.keys) out.items.push_back(renew(Renew{.key = key}));
  return out;
}

Outcome Commands::execute(const Cancel& command) {
  Slot* slot = records_.find(command.key);
  Outcome out;
  if (!slot || !slot->live) return cancel_unknown(command, slot);
  if (slot->claims.is_replaced(command.incarnation)) return answer(Result::ignored_as_late, *slot);
  if (would_reach_stand_in(*slot, command.incarnation)) return {.result = unknown()};
  ++counts_.cancels;
  Tombstone tombstone;
  tombstone.fenced = std::max({slot->claims.incarnation(), slot->entry->record.registration->incarnation,
                               fenced(slot->entry->record), Incarnation{1}});
  out.state.entry = slot->entry;
  slot->claims.note_cancel(time_.running());
  if (!command.incarnation && !is_gateway(caller_) && is_ordered_by_time(slot->entry->record)) {
    lifecycle_.cancel_by_time(*slot, command);
    return out;
  }
  tombstone.cancelled = records_.next_version(slot->entry->record);
  lifecycle_.remove(*slot, tombstone, is_gateway(caller_), /*bars=*/command.incarnation != slot->claims.incarnation());
  return out;
}

Outcome Commands::cancel_unknown(const Cancel& command, Slot* slot) {
  if (command.even_if_unknown && applies(Rule::owners_times_decide))
    lifecycle_.cancel_by_time(slot != nullptr ? *slot : records_.slot(command.key), command);
  return {.result = unknown()};
}

Outcome Commands::execute(const UndoCancel& command) {
  Slot* slot = records_.find(command.key);
  if (slot == nullptr) return {.result = unknown()};
  const Record& record = slot->entry->record;
  if (slot->live || replacement_of(record, fenced(record)) == Replacement::restored)
    return answer(Result::unchanged, *slot);
  return {.result = lifecycle_.undo_cancel(*slot) ? Result::ok : unknown()};
}

Outcome Commands::execute(const PutFact& command) {
  return {.result = facts_.put(command) ? Result::ok : Result::limit_reached};
}

Outcome Commands::execute(const SetStatus& command) {
  Slot* slot = records_.find(command.key);
  if (!slot || !slot->live) return with_replacement(gone_or_unknown(slot), slot, command.incarnation);
  if (slot->claims.is_replaced(command.incarnation))
    return with_replacement(answer(Result::ignored_as_late, *slot), slot, command.incarnation);
  if (would_reach_stand_in(*slot, command.incarnation))
    return with_replacement({.result = unknown()}, slot, command.incarnation);
  if (command.status == Status::up && has_original_that_is_not_up(command.key, slot->entry->record))
    return answer(Result::unchanged, *slot);
  const bool same = slot->entry->record.registration->reported == command.status;
  if (is_checked(slot->entry->record)) {
    Record record = slot->entry->record;
    set_status_of_checked(record, command.status, records_.next_version(record));
    if (same) field::repetition_of.set(record, record.registration->version, shown_version(slot->entry->record));
    records_.write(*slot, std::move(record), Cause::changed);
  } else if (same) {
    status_writes_.confirm_reported_status(*slot);
  } else {
    Record record = slot->entry->record;
    record.registration->version = records_.next_version(record);
    record.registration->reported = command.status;
    records_.modify(*slot, std::move(record), Cause::changed);
    detector_.status_set(*slot, caller_);
  }
  return answer(same ? Result::unchanged : Result::ok, *slot);
}

Outcome Commands::execute(const PatchMetadata& command) {
  Slot* slot = records_.find(command.key);
  if (!slot || !slot->live) return gone_or_unknown(slot);
  Record record = slot->entry->record;
  const Version version = records_.next_version(record);
  auto metadata_overrides = record.metadata_overrides ? std::make_shared<MetadataOverrides>(*record.metadata_overrides)
                                                      : std::make_shared<MetadataOverrides>();
  bool same = true;
  for (const auto& [key, value] : command.changes) {
    auto& entry = (*metadata_overrides)[key];
    if (!entry.version || entry.value != value || is_undone(record, key, entry)) {
      entry = {version, value};
      same = false;
    }
    // A repeated value must win over an earlier patch that has not arrived yet.
    if (applies(Rule::repeats_are_writes)) entry.version = version;
  }
  // What is stored may exceed a limit that was lowered since. A patch that adds nothing to it is accepted.
  const MetadataOverrides before = counted_overrides(record, record.metadata_overrides.get());
  const MetadataOverrides after = counted_overrides(record, metadata_overrides.get());
  const auto exceeds = [&](const MetadataOverrides& entries) {
    return too_many(entries, *record.registration->payload, settings_.limits.metadata_override_entries);
  };
  const bool entries_full = exceeds(after) && (after.size() > before.size() || !exceeds(before));
  const std::size_t bytes = text_bytes_of(record, after);
  if (entries_full || (bytes > settings_.limits.metadata_override_bytes && bytes > text_bytes_of(record, before))) {
    return {.result = Result::limit_reached,
            .limit = entries_full ? "limits.metadata_override_entries" : "limits.metadata_override_bytes"};
  }
  if (!command.changes.empty()) {
    record.metadata_overrides = std::move(metadata_overrides);
    if (budget_.is_full() && !budget_.admits(command.key, slot, record)) return budget_.refuse();
    log_patches(record, version, command.heritable);
    write_metadata(*slot, std::move(record));
  }
  return answer(same ? Result::unchanged : Result::ok, *slot);
}

Outcome Commands::execute(const UndoMetadata& command) {
  Slot* slot = records_.find(command.key);
  if (!slot || !slot->live) return gone_or_unknown(slot);
  Record record = slot->entry->record;
  const Version version = records_.next_version(record);
  std::set<std::string> keys = command.keys;
  const auto is_unseen = [&](const std::string& key) {
    return !record.metadata_overrides || !record.metadata_overrides->contains(key);
  };
  const auto unseen = static_cast<std::size_t>(std::ranges::count_if(keys, is_unseen));
  if (unseen > 0 && !budget_.has_room_for_ends(*slot, unseen, is_peer_missing())) {
    if (unseen == keys.size() || is_peer_missing()) return answer_without_remembering(*slot);
    std::erase_if(keys, is_unseen);
  }
  const bool changes = undo_metadata(record, keys, version);
  if (applies(Rule::repeats_are_writes)) log_undo(record, keys, version);
  write_metadata(*slot, std::move(record));
  return answer(changes ? Result::ok : Result::unchanged, *slot);
}

Outcome Commands::execute(const SetOverride& command) {
  const auto machine = DrainedMachine::of(command.key);
  return machine ? drain_host(command, machine->address) : set_override(command);
}

Outcome Commands::drain_host(SetOverride command, const std::string& address) {
  if (!overrides_.of_hosts().contains(command.key)) {
    if (overrides_.of_hosts().size() >= settings_.limits.orphaned_overrides)
      return {.result = Result::limit_reached, .limit = "limits.orphaned_overrides"};
    if (!budget_.has_room_for_orphans()) return budget_.refuse();
    lifecycle_.cancel_by_time(records_.slot(command.key), {command.key});  // only a tombstone can carry the drain
  }
  command.even_if_absent = true;
  command.ttl = command.ttl.value_or(HostDrains::default_length);
  Outcome out = set_override(command);
  host_drains_.follow(address);
  return out;
}

Outcome Commands::set_override(const SetOverride& command) {
  // An override to UP would keep a copy UP after its original has stopped. So it only ends other overrides.
  if (command.value == Status::up && is_id_of_copy(command.key.id))
    return execute(ClearOverride{.key = command.key, .dirty_ms = command.dirty_ms, .kind = command.kind});
  Slot* slot = records_.find(command.key);
  const bool orphaned = slot && !slot->live && (override_value(slot->entry->record) || command.even_if_absent);
  if (!slot || (!slot->live && (!orphaned || command.kind == OverrideKind::status))) return gone_or_unknown(slot);
  const bool has_room = slot->live ? budget_.has_room_for_small_changes() : budget_.has_room_for_orphans();
  if (!has_room && !command.is_moved && !is_small_drain(command, slot->entry->record)) return budget_.refuse();
  Override override_{.value = command.value, .reason = command.reason, .by = command.by};
  if (command.purpose == Purpose::other && !command.is_moved) {
    override_.reason = escaped_reason(command.reason, /*has_owner=*/!command.owner.empty());
    override_.by = escaped_author(command.by);
  }
  if (command.by.empty()) override_.by = records_.by();
  if (command.ttl)
    override_.until_ms =
        time_.wall_ms() + std::chrono::milliseconds(std::min(*command.ttl, model::override_ttl_max)).count();
  if (command.kind == OverrideKind::status)
    return answer(status_writes_.override_status(*slot, command, override_, caller_), *slot);
  if (command.owner.empty())
    status_writes_.prepare_drain(*slot);
  else if (auto refused = refusal_of_owner(*slot, command.owner); refused && !command.is_moved)
    return std::move(*refused);
  return answer(overrides_.put(*slot, override_, command.owner) ? Result::ok : Result::unchanged, *slot);
}

std::optional<Outcome> Commands::refusal_of_owner(const Slot& slot, const std::string& owner) const {
  const OverridesByOwner all = overrides_by_owner(slot.entry->record);
  if (all.contains(owner) || all.size() - all.count("") < drain_owners_max) return std::nullopt;
  return Outcome{.result = Result::limit_reached};
}

Outcome Commands::execute(const ClearOverride& command) {
  Outcome out = clear_override(command);
  if (const auto machine = DrainedMachine::of(command.key)) host_drains_.follow(machine->address);
  return out;
}

Outcome Commands::clear_override(const ClearOverride& command) {
  Slot* slot = records_.find(command.key);
  if (!slot || (!slot->live && (!override_value(slot->entry->record) || command.kind == OverrideKind::status)))
    return gone_or_unknown(slot);
  if (command.is_owner_implied) return end_drains_of_caller(*slot, command);
  if (!command.owner.empty()) return end_drain_of_owner(*slot, command);
  const Record& record = slot->entry->record;
  const auto has_reason = [&](const auto& item) { return reason_as_written(item.second.reason) == command.reason; };
  // The reason of a summary stands for all its drains, unless it is that of a single one.
  const bool names_all = override_value(record) && reason_as_written(record.override_->reason) == command.reason &&
                         !(has_owned_drains(record) && std::ranges::any_of(overrides_by_owner(record), has_reason));
  if (!command.reason.empty() && !names_all) return end_drains_by_reason(*slot, command.reason);
  // The removal of a drain ends those of the owners too, but the removal of a status does not.
  if (command.of_all_owners && has_owned_drains(record) && has_status_override(record))
    overrides_.write(*slot, [](Draft& draft) { draft.end_owned_drains_before(draft.next_version()); });
  return remove_override(*slot, command);
}

Outcome Commands::end_drains_of_caller(Slot& slot, const ClearOverride& command) {
  const std::vector<std::string> owners = owners_that_may_be(command.owner, slot.entry->record);
  if (owners.empty()) return end_drain_of_owner(slot, command);
  for (const std::string& owner : owners) {
    const ClearOverride of_owner{.key = command.key, .owner = owner};
    owner.empty() ? remove_override(slot, of_owner) : end_drain_of_owner(slot, of_owner);
  }
  return answer(Result::ok, slot);
}

/// It is written even if the owner has no drain here, since another node may have one.
Outcome Commands::end_drain_of_owner(Slot& slot, const ClearOverride& command) {
  const OverridesByOwner all = overrides_by_owner(slot.entry->record);
  if (const auto own = all.find(command.owner);
      own != all.end() && !command.reason.empty() && reason_as_written(own->second.reason) != command.reason)
    return answer(Result::unchanged, slot);
  if (!all.contains(command.owner) && !budget_.has_room_for_ends(slot, 1, is_peer_missing()))
    return answer_without_remembering(slot);
  const bool changed = overrides_.put(slot, {.by = records_.by()}, command.owner) && all.contains(command.owner);
  lifecycle_.keep_end_of_override(slot);
  return answer(changed ? Result::ok : Result::unchanged, slot);
}

Outcome Commands::end_drains_by_reason(Slot& slot, const std::string& reason) {
  const auto has_reason = [&](const auto& item) { return reason_as_written(item.second.reason) == reason; };
  if (!budget_.has_room_for_ends(slot, 1, is_peer_missing()) &&
      std::ranges::none_of(overrides_by_owner(slot.entry->record), has_reason))
    return answer_without_remembering(slot);
  const EntryPtr before = slot.entry;
  overrides_.write(slot, [&](Draft& record) {
    end_unseen_drain(record, reason, record.next_version());
    if (override_value(record) && is_ended_by_request(record, *record.override_))
      record.end_override(record.next_version());
  });
  const bool changed = !same_override(before->record, slot.entry->record);
  lifecycle_.keep_end_of_override(slot);
  return answer(changed ? Result::ok : Result::unchanged, slot);
}

Outcome Commands::remove_override(Slot& slot, const ClearOverride& command) {
  const Record& record = slot.entry->record;
  if (unowned_value(record)) slot.claims.raise_dirty(command.dirty_ms, time_.running());
  if (slot.live && has_status_override(record)) {
    status_writes_.clear_status_override(slot, command);
    return answer(Result::ok, slot);
  }
  if (!override_value(slot.entry->record) && settings_.peers == 0 && !settings_.has_disk)
    return answer(Result::unchanged, slot);
  if (!unowned_value(record) && command.unseen_purpose) {
    records_.write_quietly(slot, [&](Record& changed, const Version& version) {
      end_unseen_override(changed, *command.unseen_purpose, version);
    });
    return answer(Result::unchanged, slot);
  }
  // A reason must not end the drains of owners that this node has not seen.
  const bool of_all_owners = command.of_all_owners && (command.reason.empty() || has_owned_drains(record));
  const bool changed = overrides_.put(slot, removal_of_drain(records_.by(), of_all_owners));
  lifecycle_.keep_end_of_override(slot);
  return answer(changed ? Result::ok : Result::unchanged, slot);
}

Outcome Commands::execute(const ReadInstance& command) {
  Slot* slot = records_.find(command.key);
  if (!slot || !slot->live) return gone_or_unknown(slot);
  Outcome out = answer(Result::ok, *slot);
  if (!is_checked(slot->entry->record)) out.state.not_probed = detector_.ports().not_probed(*slot);
  out.state.evidence = liveness_.evidence_for(*slot);
  if (const Slot* successor = successors_.of(*slot)) out.state.successor = successor->entry;
  return out;
}

Outcome Commands::execute(const ReleasePreservation& command) {
  return cluster_preservation_.release(command, records_.by(), time_.now());
}

/// An override that repeats the registered value mostly looks the same whether it is undone or not.
void Commands::write_metadata(Slot& slot, Record record) {
  const EntryPtr replaced = slot.entry;
  records_.write(slot, std::move(record), Cause::changed);
  leases_.update_scopes(slot, &replaced->record);
}

}  // namespace muster::core
