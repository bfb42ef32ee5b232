#include "server/core/leases/lease_states.hpp"

#include <utility>

#include "server/core/values/checked_record.hpp"

namespace muster::core {
namespace {

constexpr Monotonic send_all_period{10'000'000};

}  // namespace

void LeaseStates::set(Slot& slot, LeaseState state) {
  if (slot.lease == state) return;
  const Key key = slot.key();
  if (state == LeaseState::ok)
    own_.erase(key);
  else
    own_[key] = state;
  if (membership_.any_linked()) to_send_[key] = state;
  records_.set_lease_state(slot, state);
}

void LeaseStates::drop(const Slot& slot) {
  if (slot.lease == LeaseState::ok) return;
  own_.erase(slot.key());
  if (membership_.any_linked()) to_send_[slot.key()] = LeaseState::ok;
}

void LeaseStates::set_of_other_home(Slot& slot, LeaseState state, bool home_silent) {
  if (slot.lease == state) return;
  if (slot.scopes.all) self_preservation_.set_failing(slot, state != LeaseState::ok, home_silent);
  records_.set_lease_state(slot, state);
}

bool LeaseStates::reported(const Slot& slot) const {
  const auto of_home = reported_.find(slot.entry->record.home.node);
  return of_home != reported_.end() && !of_home->second.empty() && of_home->second.contains(slot.key());
}

void LeaseStates::receive(const model::Origin& peer, const peer::LeaseStates& message) {
  std::set<Key>& listed = reported_[peer];
  const std::set<Key> before = message.full ? std::exchange(listed, {}) : std::set<Key>{};
  const auto put = [&](const Key& key, LeaseState state) {
    Slot* slot = records_.find(key);
    if (slot && slot->live && slot->entry->record.home.node == peer && !is_checked(slot->entry->record))
      set_of_other_home(*slot, state);
  };
  for (const auto& [key, state] : message.lease_states) {
    if (state == LeaseState::ok)
      listed.erase(key);
    else
      listed.insert(key);
    put(key, state);
  }
  for (const Key& key : before)
    if (!listed.contains(key)) put(key, LeaseState::ok);
}

void LeaseStates::send_all(const model::Origin& peer) {
  auto parts = in_parts(own_);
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
