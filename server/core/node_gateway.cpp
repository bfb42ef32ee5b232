#include <algorithm>
#include <utility>

#include "server/core/node_impl.hpp"
#include "server/core/values/gateway.hpp"

// Applies the rules of gateway.hpp to commands.
namespace muster::core {
namespace {

Version version_of_override(const Slot* slot) {
  return slot != nullptr && slot->entry->record.override_ ? slot->entry->record.override_->version : Version{};
}

bool is_late_copy(const Register& command, const Slot& slot) {
  const Record& record = slot.entry->record;
  if (slot.live && is_checked(record)) return true;  // the server has only a copy of it, with a lease
  if (slot.live) return command.only_if_unknown || (command.dirty_ms && *command.dirty_ms < slot.dirty_ms);
  if (!record.tombstone) return false;
  if (command.only_if_unknown) return true;
  if (!is_cancelled(record) || slot.answered_unknown) return false;
  const std::int64_t cancelled_ms = record.registration ? std::max(slot.dirty_ms, record.registration->dirty_ms)
                                                        : static_cast<std::int64_t>(fenced(record));
  return command.dirty_ms.value_or(0) <= cancelled_ms;
}

}  // namespace

Outcome Node::Impl::execute_from_gateway(Command command, const Key& key) {
  records.set_by("via " + caller->name());
  Slot* slot = records.find(key);
  if (auto* const registration = std::get_if<Register>(&command)) {
    if (slot != nullptr && is_late_copy(*registration, *slot)) return answer(Result::ignored_as_late, *slot);
    // A repeated registration must not bring back an override that has ended since.
    if (slot != nullptr && slot->live && slot->entry->record.override_ && registration->dirty_ms == slot->dirty_ms)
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
  slot = records.find(key);
  if (slot != nullptr && slot->live && version_of_override(slot) != before) {
    Record record = slot->entry->record;
    mark_gateway_override(record, records.next_version(record));
    records.replace_quietly(*slot, std::move(record));
  }
  return outcome;
}

/// Notes through whom a live instance has just renewed. Call it before the crash detector learns of the renewal.
void Node::Impl::note_gateway(Slot& slot) {
  const std::string_view gateway = via_gateway ? std::string_view(caller->gateway) : std::string_view();
  if (gateway_of(slot.entry->record) == gateway) return;
  if (!via_gateway) CrashDetector::calls_directly(slot);
  Record record = slot.entry->record;
  set_gateway(record, gateway, records.next_version(record));
  records.replace_quietly(slot, std::move(record));
}

}  // namespace muster::core
