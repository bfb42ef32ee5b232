#include "server/core/records/host_drains.hpp"

#include <algorithm>
#include <set>

#include "proto/model/ascii.hpp"
#include "proto/model/ip_address.hpp"
#include "server/core/values/copies.hpp"

namespace muster::core {
namespace {

/// The pause after a review grows with the instances that it has read, so that it takes a small share of a core.
constexpr Monotonic host_review_pause_min{200'000}, host_review_pause_per_instance{200};

/// Many programs register their address as their host name.
std::string machine_name_of(const Record& record) {
  const std::string_view name = model::unpacked(*record.registration->payload).host_name;
  return model::parse_ip_address(name) ? std::string() : model::to_lower(name);
}

/// One program may register the short name of a machine, and another its full name. An empty name may be of any
/// machine.
bool may_be_same_machine(const std::string& a, const std::string& b) {
  return a.empty() || b.empty() || (a + '.').starts_with(b + '.') || (b + '.').starts_with(a + '.');
}

/// Whether an instance needs this copy. `present` is the last write of the same owner to the instance.
bool needs_copy(const Override& present, const Override& copy) {
  if (present.value) return is_drain_from_host(present) && present.ends < copy.ends;
  // One command drains the instances, and then their host. So their drains run out a moment before the host's.
  const bool has_run_out_since = present.until_ms != 0 && present.version > copy.ends;
  return first_set(present) <= copy.ends && !has_run_out_since;
}

}  // namespace

void HostDrains::write_all(Draft& record, const Writes& writes) {
  for (const auto& [owner, write] : writes) record.set_override(write, record.next_version(), owner);
}

/// The latest drain of each owner that covers this instance.
OverridesByOwner HostDrains::drains_of_host(const Record& record) const {
  const auto& hosts = overrides_.of_hosts();
  const auto address = model::parse_ip_address(model::addresses_in(*record.registration->payload).address);
  if (hosts.empty() || !address) return {};
  OverridesByOwner out;
  const Key first = DrainedMachine{model::to_string(*address)}.key();
  for (auto host = hosts.lower_bound(first); host != hosts.end() && host->first.id.starts_with(first.id); ++host) {
    if (!may_be_same_machine(host->first.id.substr(first.id.size()), machine_name_of(record))) continue;
    for (const auto& [owner, drain] : overrides_by_owner(host->second->entry->record))
      if (!owner.empty() && out[owner].version < drain.version) out[owner] = drain;
  }
  return out;
}

HostDrains::Writes HostDrains::writes_for(const Record& record, const Entry& before) const {
  if (is_id_of_copy(before.id)) return {};
  DrainLedger ledger = DrainLedger::of(before.record);  // a new life of the instance has dropped it from `record`
  const OverridesByOwner of_host = drains_of_host(record);
  Writes out;
  for (const auto& [owner, present] : ledger.writes) {
    if (owner.empty() || !is_drain_from_host(present) || of_host.contains(owner)) continue;
    // The copy may have arrived before the host's drain.
    if (settings_.peers == 0 || replication_.known().covers(present.ends))
      out.emplace_back(owner, Override{.ends = present.ends});
  }
  for (auto [owner, copy] : of_host) {
    copy.ends = copy.version;
    if (ledger.all_ended < copy.ends && !is_ended_by_reason(record, copy) && needs_copy(ledger.writes[owner], copy))
      out.emplace_back(owner, std::move(copy));
  }
  return out;
}

void HostDrains::correct(Slot& slot) {
  const Writes writes = writes_for(slot.entry->record, *slot.entry);
  if (!writes.empty()) overrides_.write(slot, [&](Draft& record) { write_all(record, writes); });
}

void HostDrains::follow(std::string_view address) {
  const std::string caller = records_.by();
  records_.set_by({});  // the caller has changed the host, and this node changes the instances
  for (Slot* slot : records_.catalog().addresses().at(address)) correct(*slot);
  records_.set_by(caller);
}

void HostDrains::pass_time() {
  if (time_.running() < next_review_) return;
  std::vector<Slot*> slots;
  const bool have_hosts_changed = !has_reviewed_ || reviewed_hosts_revision_ != overrides_.hosts_revision();
  if (have_hosts_changed) slots = overrides_.with_end();
  if (have_hosts_changed || reviewed_revision_ != records_.revision()) {
    for (const auto& [key, host] : overrides_.of_hosts())
      if (const auto machine = DrainedMachine::of(key))
        slots.append_range(records_.catalog().addresses().at(machine->address));
  }
  for (Slot* slot : slots)
    if (slot->live) correct(*slot);
  has_reviewed_ = true;
  reviewed_hosts_revision_ = overrides_.hosts_revision();
  reviewed_revision_ = records_.revision();
  next_review_ = time_.running() + host_review_pause_min + host_review_pause_per_instance * std::ssize(slots);
}

std::string HostDrains::name_at(std::string_view address) const {
  std::set<std::string> names;
  for (const Slot* slot : records_.catalog().addresses().at(address))
    names.insert(machine_name_of(slot->entry->record));
  names.erase("");
  return names.size() == 1 ? *names.begin() : std::string();
}

}  // namespace muster::core
