#include "server/core/records/tombstones.hpp"

namespace muster::core {
namespace {

constexpr Monotonic check_period{60'000'000};  ///< how often a node checks whether all peers know of a delete

}  // namespace

void Tombstones::keep(Slot& slot, Monotonic span) {
  drop(slot);
  slot.ended_ = time_.running();
  slots_.emplace(place_of(slot), &slot);
  by_key_.insert(&slot);
  schedule(slot, span);
}

void Tombstones::drop(const Slot& slot) {
  if (slots_.erase(place_of(slot)) > 0) by_key_.erase(&slot);
}

bool Tombstones::may_forget(Slot& slot, std::size_t peers) {
  // A peer that still does not know of the delete after this time is faulty.
  const bool long_dead = time_.running() - slot.ended_ > Membership::member_memory;
  if (long_dead || replication_.may_forget(slot.entry->record, peers, time_.running())) return true;
  wheel_.set(slot, time_.running() + check_period);
  return false;
}

std::vector<EntryPtr> Tombstones::entries() const {
  std::vector<EntryPtr> out;
  out.reserve(slots_.size());
  for (const auto& [place, slot] : slots_) out.push_back(slot->entry);
  return out;
}

}  // namespace muster::core
