#include "server/core/leases/lease_states.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "server/core/values/checked_record.hpp"

namespace muster::core {
namespace {

constexpr Monotonic send_all_period{10'000'000};

}  // namespace

void LeaseStates::set(Slot& slot, LeaseState state) {
  if (slot.lease_state() == state) return;
  if (membership_.any_linked()) to_send_[slot.key()] = state;
  records_.set_lease_state(slot, state);
}

void LeaseStates::drop(const Slot& slot) {
  if (!slot.is_overdue()) return;
  if (membership_.any_linked()) to_send_[slot.key()] = LeaseState::ok;
}

void LeaseStates::set_of_other_home(Slot& slot, LeaseState state, bool home_silent) {
  if (slot.lease_state() == state) return;
  if (slot.scopes.all) self_preservation_.set_failing(slot, state != LeaseState::ok, home_silent);
  records_.set_lease_state(slot, state);
}

bool LeaseStates::reported(const Slot& slot) const {
  const auto of_home = reported_.find(slot.entry->record.home.node);
  return of_home != reported_.end() && of_home->second.contains(slot.key_hash);
}

void LeaseStates::receive(const model::Origin& peer, const peer::LeaseStates& message) {
  auto& listed = reported_[peer];
  std::vector<std::uint64_t> before;
  if (message.full) {
    before.assign(listed.begin(), listed.end());
    std::ranges::sort(before);  // so that the order of events does not depend on the table
    listed = {};
  }
  const auto put = [&](Slot* slot, LeaseState state) {
    if (!slot || !slot->live || slot->entry->record.home.node != peer || is_checked(slot->entry->record)) return;
    set_of_other_home(*slot, state);
    if (slot->scopes.home_silent) self_preservation_.end_excuse(*slot);
  };
  for (const auto& [key, state] : message.lease_states) {
    if (state == LeaseState::ok)
      listed.erase(hash_of(key.service, key.id));
    else
      listed.insert(hash_of(key.service, key.id));
    put(records_.find(key), state);
  }
  for (const std::uint64_t key_hash : before)
    if (!listed.contains(key_hash)) put(records_.catalog().find_live(key_hash), LeaseState::ok);
}

void LeaseStates::send_all(const model::Origin& peer) {
  std::vector<std::pair<Key, LeaseState>> own;
  for (const Slot* slot : records_.catalog().overdue())
    if (slot->entry->record.home.node == records_.self()) own.emplace_back(slot->key(), slot->lease_state());
  auto parts = in_parts(own);
  if (parts.empty()) parts.emplace_back();
  // If they need several messages, none of them is the full list, and leases that became ok are reported one by one.
  const bool full = parts.size() == 1;
  for (auto& part : parts) outbox_.send(peer, peer::LeaseStates{full, std::move(part)});
}

void LeaseStates::pass_time() {
  if (time_.running() >= next_all_) {
    next_all_ = time_.running() + send_all_period;
    for (const auto& [node, member] : membership_.members())
      if (member.linked) send_all(member.origin);
  }
  for (auto& part : in_parts(to_send_)) outbox_.send_all(peer::LeaseStates{false, std::move(part)});
  to_send_.clear();
}

}  // namespace muster::core
