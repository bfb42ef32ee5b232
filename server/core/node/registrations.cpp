#include "server/core/node/registrations.hpp"

#include <algorithm>
#include <string_view>
#include <tuple>
#include <utility>

#include "server/core/base/rules.hpp"
#include "server/core/encoding/dated_writes.hpp"
#include "server/core/health/successor_rules.hpp"
#include "server/core/leases/lease_terms.hpp"
#include "server/core/merge/check_parts.hpp"
#include "server/core/merge/new_registration.hpp"
#include "server/core/values/failure_facts.hpp"
#include "server/core/values/gateway.hpp"
#include "server/core/values/replacement.hpp"
#include "server/core/values/write_times.hpp"

namespace muster::core {
namespace {

/// A registration that comes later than this after a cancel is not part of the client's shutdown.
constexpr Monotonic shutdown_max{3'000'000};

/// When Spring Cloud's client shuts down, it registers once more right after its cancel, as DOWN and otherwise
/// unchanged. This must not bring the instance back. But if a heartbeat was answered with "unknown instance" since the
/// cancel, the client runs and wants to be registered.
bool is_part_of_shutdown(const Register& command, const Slot& slot, Monotonic running) {
  const auto& before = slot.entry->record.registration;
  return command.rules.registers_after_cancel && command.reported == Status::down && is_cancelled(slot.entry->record) &&
         !slot.claims.was_told_to_register() && running - slot.claims.cancelled_at() < shutdown_max && before &&
         *before->payload == *command.payload;
}

/// A cancel ends its incarnation and all earlier ones. Only a process that returns gets past it. A client may return
/// without saying so, and is then known by the incarnation that it was offered.
bool is_ended_by_cancel(const Register& command, const Slot& slot) {
  const Record& record = slot.entry->record;
  if (!command.incarnation || slot.archived) return false;
  const Incarnation incarnation = *command.incarnation;
  if (incarnation > cancelled_incarnation(record) || is_cancelled_by_gateway(record)) return false;
  const bool returns =
      (command.may_be_return || slot.claims.is_last_offer(incarnation)) && may_return_as(record, incarnation);
  return !returns && !has_returned_as(record, incarnation);
}

/// The nodes write the address of such an instance. One that does not know the next registration must not undo that.
bool changes_one_that_follows_a_name(const Register& command, const Record& before) {
  const std::string_view payload = *before.registration->payload;
  return is_checked(before) && payload != *command.payload && check_target_of(payload).check.resolve;
}

bool has_other_endpoint(const Register& command, const Record& before) {
  const auto endpoint = [](std::string_view payload) {
    const model::PayloadView view = model::unpacked(payload);
    return std::tuple(view.address, view.host_name, view.port, view.secure_port);
  };
  return endpoint(*command.payload) != endpoint(*before.registration->payload);
}

/// Each id of a check is logged in the record, even if the payload does not grow.
bool names_new_check(const Register& command, const Record& wanted, const Record& before) {
  if (!is_checked(wanted) || !is_checked(before)) return is_checked(wanted);
  const auto is_new = [known = checks_of(before)](const std::string& id) {
    return std::ranges::count(known, id, &model::Check::id) == 0;
  };
  return std::ranges::any_of(checks_of(wanted), is_new, &model::Check::id) ||
         (command.check_edit && std::ranges::any_of(command.check_edit->ids, is_new));
}

}  // namespace

Outcome Registrations::execute(const Register& command, const Caller* caller) {
  Slot* known = records_.find(command.key);
  if (command.check_edit && command.check_edit->only_checks) return edit_checks(command, known);
  if (only_sets_status(command, known)) return set_status_and_override(command, *known);
  const auto refused = refusal(command, known);
  const std::uint32_t sender = hash_of_caller(caller);
  if (known && known->live) {
    const OtherHosts::Listed listed{known->entry->record.registration->payload, known->claims.dirty_ms()};
    report_conflict(*known, known->other_hosts.note_registration(listed, command, sender, refused.has_value()));
  }
  if (refused == Result::ignored_as_late) return answer(*refused, *known);
  if (refused) return {.result = *refused};
  if (auto limit = limit_for(command.key, known)) return {.result = Result::limit_reached, .limit = std::move(*limit)};
  const char* const lacks_spare_room = command.takes_only_spare_room ? spare_room_.limit_for(command, known) : nullptr;
  if (lacks_spare_room != nullptr || (budget_.is_full() && !has_memory_for(command, known))) [[unlikely]] {
    if (known && known->live) renew_old_registration(command, *known);
    return lacks_spare_room != nullptr ? Outcome{.result = Result::limit_reached, .limit = lacks_spare_room}
                                       : budget_.refuse();
  }
  const bool has_check = model::has_check(*command.payload);
  if (has_check)
    if (auto out = checks_.refusal(command, known)) return std::move(*out);
  const GrantedLease lease =
      has_check ? GrantedLease{model::endless_lease, false} : grant(command.lease, command.rules, settings_.lease);
  Slot& slot = known ? *known : records_.slot(command.key);
  ++accepted_;
  Outcome out;
  if (slot.live && only_renews(command, slot, lease.terms)) {
    const bool is_restart = !has_check && may_be_restart(command, slot, caller);
    if (command.rules.always_dated) {
      const std::int64_t dirty = command.dirty_ms.value_or(time_.wall_ms());
      slot.claims.note_registration(std::max(slot.claims.incarnation(), incarnation_of(dirty)), dirty, time_.running());
    }
    if (has_check) repeat_checked(command, slot, caller);
    if (slot.entry->record.override_) status_writes_.confirm_reported_status(slot);
    if (is_restart) repeat_lease(command, slot);
    if (is_gateway(caller) || slot.via_gateway) note_gateway(slot, caller);
    slot.other_hosts.set_listed_caller(sender);
    detector_.renew(slot, caller, /*is_registration=*/true);
    out = answer(Result::unchanged, slot);
  } else {
    slot.other_hosts.set_listed_caller(sender);
    out = accept(command, slot, lease.terms, caller);
  }
  out.lease_raised = lease.raised;
  return out;
}

/// Another node may have an earlier change or removal that has not arrived yet. Readers see no change.
void Registrations::repeat_checked(const Register& command, Slot& slot, const Caller* caller) {
  if (!applies(Rule::repeats_are_writes)) return;
  Record record = slot.entry->record;
  record.registration->version = records_.next_version(record);
  date_and_log_checks(record, slot.entry->record, command);
  field::repetition_of.set(record, record.registration->version, shown_version(slot.entry->record));
  add_facts_for_succession(command, record, slot, caller);
  records_.replace_quietly(slot, std::move(record));
}

/// Adds what successor_rules.hpp needs to `record`, which is about to replace the slot's record with a new
/// registration.
void Registrations::add_facts_for_succession(const Register& command, Record& record, const Slot& slot,
                                             const Caller* caller) const {
  const Record& before = slot.entry->record;
  const Version& version = record.registration->version;
  if (!before.registration && !is_checked(record)) return;
  const std::string address(model::addresses_in(*record.registration->payload).address);
  const bool is_own = caller != nullptr && !is_gateway(caller) && calls_from(*caller, {address});
  if (is_checked(record) && is_own != has_own_address(record)) set_own_address(record, is_own, version);
  if (slot.live && (slot.lease_has_failed || (is_checked(before) && has_own_address(before))))
    set_heard(record, time_.wall_ms(), version);
  if (is_own && is_checked(record)) note_when_service_appeared(record, slot);
  // An eviction was not the owner's word, so a registration after it can be a repeated one.
  if (!before.registration || is_deregistered(before) || !(is_own || has_own_address(record))) return;
  const Endpoints endpoints = endpoints_of(record);
  if (!is_checked(before) && returns_to_port(command, slot, endpoints))
    set_appeared(record, time_.wall_ms(), version);
  else if (records_.catalog().ports().has_others(endpoints, slot))
    set_appeared(record, endpoints == endpoints_of(before) ? appeared_ms(before) : time_.wall_ms(), version);
}

void Registrations::note_when_service_appeared(Record& record, const Slot& slot) const {
  const Endpoints endpoints = endpoints_of(record);
  if (endpoints.empty() || (slot.live && endpoints == endpoints_of(slot.entry->record))) return;
  const Version& version = record.registration->version;
  const auto earlier_ms = service_appeared_ms(records_.catalog().ports(), tombstones_, slot, endpoints);
  field::service_appeared.set(record, version, earlier_ms.value_or(time_of_own_write(version, time_.wall_ms())));
}

/// Whether another instance may have had the port of this lease since its last heartbeat. A node that has restarted or
/// is cut off may not know that instance. So it is enough that a new process follows a silence.
bool Registrations::returns_to_port(const Register& command, const Slot& slot, const Endpoints& endpoints) const {
  if (endpoints.empty()) return false;
  const Record& before = slot.entry->record;
  if (slot.live && !slot.lease_is_succeeded) {
    const bool may_be_new_process =
        command.incarnation > before.registration->incarnation || *command.payload != *before.registration->payload;
    if (!may_be_new_process) return false;
    const bool is_heard =
        leases_.is_home(slot) ? leases_.has_renewed_since_start(slot) : membership_.linked(before.home.node);
    if (!is_heard || slot.is_overdue()) return true;
  }
  return std::ranges::any_of(
      records_.catalog().ports().at(endpoints[0], PortIndex::neighbours_max),
      [&](const Slot* other) { return other != &slot && appeared_ms(other->entry->record) > last_heard_ms(before); });
}

bool Registrations::only_sets_status(const Register& command, const Slot* slot) {
  return command.override_ && slot != nullptr && slot->live && is_checked(slot->entry->record) &&
         *slot->entry->record.registration->payload == *command.payload;
}

/// It is an operator's write, so it must not bring back an instance that its owner has removed.
Outcome Registrations::set_status_and_override(const Register& command, Slot& slot) {
  Record record = records_.edited(slot.entry->record, [&](Draft& draft) {
    if (draft.registration->reported != command.reported)
      set_status_of_checked(draft, command.reported, draft.next_version());
    if (!override_value(draft))
      return draft.set_status({.value = command.override_, .by = records_.by()}, std::nullopt);
    Override again = *draft.override_;
    again.ends = {};
    draft.set_override(std::move(again), draft.next_version());
  });
  records_.write(slot, std::move(record), Cause::changed);
  overrides_.update(slot);
  return answer(Result::ok, slot);
}

Outcome Registrations::edit_checks(const Register& command, Slot* slot) {
  if (slot == nullptr || !slot->live || !is_checked(slot->entry->record)) return {.result = Result::unknown_instance};
  if (auto refused = checks_.refusal(command, slot)) return std::move(*refused);
  if (budget_.is_full() && !has_memory_for(command, slot)) return budget_.refuse();
  ++accepted_;
  const EntryPtr before = slot->entry;
  Record record = before->record;
  edit_named_checks(record, command, records_.next_version(record));
  begin_check(record, &before->record, command.has_unresolved_name);
  records_.write(*slot, std::move(record), Cause::changed);
  lifecycle_.follow_write(*slot, &before->record);
  for (const std::string& id : command.check_edit->ids) checks_.restart_ttl(*slot, id);
  return answer(Result::ok, *slot);
}

void Registrations::note_gateway(Slot& slot, const Caller* caller) {
  const std::string_view gateway = is_gateway(caller) ? std::string_view(caller->gateway) : std::string_view();
  if (gateway_of(slot.entry->record) == gateway) return;
  if (!is_gateway(caller)) detector_.registered(slot);
  records_.write_quietly(slot, [&](Record& record, const Version& version) { set_gateway(record, gateway, version); });
}

void Registrations::report_conflict(Slot& slot, const std::string& place) {
  if (!place.empty() && slot.other_hosts.note_alive(place)) records_.report_conflict(slot, place);
}

std::optional<Result> Registrations::refusal(const Register& command, Slot* slot) const {
  if (!slot) return std::nullopt;
  if (slot->live) {
    if (slot->via_gateway && command.incarnation) return std::nullopt;
    if (slot->claims.is_replaced(command.incarnation)) return Result::ignored_as_late;
    if (command.dirty_ms && *command.dirty_ms < slot->claims.dirty_ms() &&
        slot->claims.expects_retransmissions(time_.running()))
      return Result::ignored_as_late;
    if (command.incarnation > slot->claims.incarnation() && is_ended_by_cancel(command, *slot))
      return Result::cancelled;
    return std::nullopt;
  }
  if (is_ended_by_cancel(command, *slot)) return Result::cancelled;
  if (is_part_of_shutdown(command, *slot, time_.running())) return Result::ignored_as_late;
  return std::nullopt;
}

std::optional<std::string> Registrations::limit_for(const Key& key, const Slot* slot) const {
  if (slot && slot->live) return std::nullopt;
  if (records_.catalog().live() >= settings_.limits.instances) return "limits.instances";
  const Catalog& catalog = records_.catalog();
  // A service that has only archived records must not keep out a new one for days.
  if (catalog.knows_service(key.service)) return std::nullopt;
  const std::size_t uncounted = lifecycle_.archived() + (catalog.knows_service(facts_service) ? 1 : 0);
  if (catalog.services() >= settings_.limits.services + uncounted ||
      catalog.live_services() >= settings_.limits.services)
    return "limits.services";
  return std::nullopt;
}

bool Registrations::has_memory_for(const Register& command, const Slot* slot) {
  Record record;
  record.registration.emplace().payload = command.payload;
  if (slot == nullptr || !slot->live) return budget_.admits(command.key, slot, record);
  if (!budget_.has_room_for_small_changes() && names_new_check(command, record, slot->entry->record)) return false;
  record = slot->entry->record;
  record.registration->payload = command.payload;
  return budget_.admits(command.key, slot, record, has_other_endpoint(command, slot->entry->record));
}

/// A refused registration still shows that its instance runs, and with which status. But if it names another endpoint,
/// it says nothing about the old one, whose lease must be left to run out.
void Registrations::renew_old_registration(const Register& command, Slot& slot) {
  if (is_checked(slot.entry->record) || has_other_endpoint(command, slot.entry->record)) return;
  if (Record record = slot.entry->record;
      std::exchange(record.registration->reported, command.reported) != command.reported) {
    record.registration->version = records_.next_version(record);
    records_.modify(slot, std::move(record), Cause::changed);
  }
  leases_.renew(slot, /*is_heartbeat=*/false);
}

bool Registrations::only_renews(const Register& command, const Slot& slot, const model::LeaseTerms& terms) const {
  const Registration& stored = *slot.entry->record.registration;
  const bool same_incarnation =
      command.incarnation ? *command.incarnation == stored.incarnation : !command.new_incarnation;
  const bool sets_override = command.override_ && !override_value(slot.entry->record);
  return same_incarnation && !sets_override && stored.reported == command.reported && stored.lease == terms &&
         *stored.payload == *command.payload;
}

/// Whether a registration of a live lease may come from a new process, and the peers must learn of it. The old process
/// may have deregistered or crashed behind a partition. False if the client sends an incarnation, since a new process
/// then has a higher one anyway.
bool Registrations::may_be_restart(const Register& command, const Slot& slot, const Caller* caller) const {
  if (command.incarnation || (settings_.peers == 0 && membership_.members().empty())) return false;
  if (command.dirty_ms) return *command.dirty_ms > slot.entry->record.registration->dirty_ms;
  // Some clients register instead of renewing. A proxy keeps its connection when its client restarts.
  const bool has_same_connection = caller != nullptr && !caller->through_proxy && caller->connection != 0 &&
                                   caller->connection == slot.connection.id();
  return !has_same_connection || membership_.linked() < settings_.peers;
}

/// Writes an equal registration again, which readers do not see. It also brings a newer dirty timestamp to the peers,
/// or a client behind a load balancer would be asked to register again and again.
void Registrations::repeat_lease(const Register& command, Slot& slot) {
  if (is_unreachable(slot.entry->record)) leases_.become_home(slot);  // every node reports that write as its recovery
  const Record& before = slot.entry->record;
  Record record = before;
  record.registration->version = records_.next_version(record);
  set_home(record, {record.registration->version, settings_.origin});
  set_restart(record, command);
  if (command.dirty_ms) {
    record.registration->dirty_ms = *command.dirty_ms;
    // Spring registers as DOWN when it stops. If the old process did that behind a partition, the new process must
    // outrank that registration.
    if (field::restart.in(record).version)
      record.registration->rank = std::max(before.registration->rank, slot.claims.incarnation());
  } else {
    field::repetition_of.set(record, record.registration->version, shown_version(before));
  }
  records_.replace_quietly(slot, std::move(record));
}

/// A client that sends no incarnation, or only a dirty timestamp, gets one above all that were received or cancelled
/// here. So a new registration is new, whatever the clock of the client shows.
Incarnation Registrations::incarnation_for(const Register& command, const Slot& slot, const Version& version) const {
  if (command.incarnation) return *command.incarnation;
  const bool same = command.dirty_ms ? *command.dirty_ms == slot.claims.dirty_ms() : !command.rules.always_dated;
  if (slot.live && same && !command.new_incarnation && !changes_one_that_follows_a_name(command, slot.entry->record))
    return slot.entry->record.registration->incarnation;
  // Versions never go back, so this incarnation stays new even after the cancel is forgotten.
  const Incarnation given = command.dirty_ms ? incarnation_of(*command.dirty_ms) : time_of(version);
  return std::min(std::max({given, fenced(slot.entry->record) + 1, slot.claims.incarnation() + 1}),
                  model::incarnation_max);
}

Registration Registrations::registration_for(const Register& command, const Slot& slot,
                                             const model::LeaseTerms& terms) {
  const Record& before = slot.entry->record;
  Registration registration;
  registration.version = records_.next_version(before);
  registration.payload =
      slot.live && *before.registration->payload == *command.payload ? before.registration->payload : command.payload;
  registration.reported = command.reported;
  registration.lease = terms;
  registration.dirty_ms = command.dirty_ms.value_or(
      command.incarnation ? static_cast<std::int64_t>(*command.incarnation) : time_.wall_ms());
  registration.incarnation = incarnation_for(command, slot, registration.version);
  const bool same_incarnation = slot.live && registration.incarnation == before.registration->incarnation;
  const Incarnation outranked =
      std::max(fenced(slot.entry->record), before.registration ? before.registration->rank : 0);
  registration.rank = same_incarnation
                          ? before.registration->rank
                          : std::min(std::max(registration.incarnation, outranked + 1), model::incarnation_max);
  return registration;
}

Outcome Registrations::accept(const Register& command, Slot& slot, const model::LeaseTerms& terms,
                              const Caller* caller) {
  const bool was_live = slot.live;
  const Record& before = slot.entry->record;
  Registration registration = registration_for(command, slot, terms);
  const bool same_incarnation = was_live && registration.incarnation == before.registration->incarnation;
  slot.claims.note_registration(
      same_incarnation ? std::max(slot.claims.incarnation(), registration.incarnation) : registration.incarnation,
      registration.dirty_ms, time_.running());

  Record record = records_.edited(before, [&](Draft& draft) {
    // Every step reads the new registration. A new home ends a crash, and begin_check() may put a failed check back.
    set_home(draft, {registration.version, settings_.origin});
    draft.registration = std::move(registration);
    if (is_checked(draft)) begin_check(draft, was_live ? &before : nullptr, command.has_unresolved_name);
    // These decide how it fares against writes at other nodes.
    if (is_checked(draft) || (was_live && is_checked(before)))
      date_and_log_checks(draft, before, command);
    else if (same_incarnation && may_be_restart(command, slot, /*caller=*/nullptr))
      set_restart(draft, command);
    // What operators have set comes next. The old status must be gone before a new life can inherit one.
    settle_status_override(draft, before, command, records_.by());
    adapt_patches(draft, before, command);
    begin_new_life(draft, before, command);
    host_drains_.apply_to(draft, *slot.entry);
    if (is_gateway(caller) || slot.via_gateway)
      set_gateway(draft, is_gateway(caller) ? caller->gateway : "", draft.registration->version);
  });
  // It writes only the fields that differ, so those of an earlier life must be gone.
  add_facts_for_succession(command, record, slot, caller);

  Times times;
  times.registered_ms = time_of_own_write(record.registration->version, time_.wall_ms());
  times.renewed_ms = time_.wall_ms();
  times.up_since_ms = was_live ? slot.entry->times.up_since_ms : 0;
  if (!was_live) lifecycle_.revive(slot);
  const EntryPtr replaced = slot.entry;
  records_.commit(slot, std::move(record), times, was_live ? Cause::changed : Cause::registered, Action::added);
  lifecycle_.follow_write(slot, was_live ? &replaced->record : nullptr);
  overrides_.update(slot);
  detector_.renew(slot, caller, /*is_registration=*/true);
  return answer(was_live ? Result::ok : Result::created, slot);
}

}  // namespace muster::core
