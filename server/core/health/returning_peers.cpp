#include "server/core/health/returning_peers.hpp"

#include <algorithm>
#include <array>
#include <chrono>

#include "server/core/base/guesses.hpp"
#include "server/core/values/checked_record.hpp"

namespace muster::core {
namespace {

using namespace std::chrono_literals;
using peer::PortStep;

/// A peer is told at these times after its return. At first it may lack the records, or wait for their states.
constexpr std::array<Monotonic, 4> telling_times{0s, 1s, 3s, Membership::time_to_merge};

}  // namespace

void ReturningPeers::receive(const model::Origin& peer, const peer::PortNotes& message) {
  for (const auto& [key, note] : message.notes) {
    if (note.step != PortStep::found_dead && note.step != PortStep::answered) continue;
    Slot* slot = catalog_.find(key.service, key.id);
    if (slot == nullptr || !slot->live || is_checked(slot->entry->record)) continue;
    if (note.step == PortStep::found_dead)
      receive_death(*slot, note);
    else if (peer == slot->entry->record.home.node)
      leases_.trust_home(*slot);
  }
}

void ReturningPeers::receive_death(Slot& slot, const peer::PortNote& note) {
  if (leases_.has_renewed_lately(slot) || !ports_.take_word(slot, note)) {
    if (leases_.is_home(slot)) replies_.add(slot, PortStep::answered);
  } else if (applies(Guess::dead_at_peer)) {
    if (leases_.is_home(slot)) leases_.suspect(slot);
    ports_.adopt_death(slot);
  }
}

bool ReturningPeers::is_due(const Membership::Member& member) const {
  return std::ranges::any_of(telling_times, [&](Monotonic after) {
    return last_tick_ <= member.returned + after && member.returned + after < time_.running();
  });
}

void ReturningPeers::pass_time() {
  replies_.send_to_all();
  for (const auto& [node, member] : membership_.members()) {
    if (!is_due(member)) continue;
    PortNoteBatch deaths(membership_, outbox_, ports_);
    for (const Slot* slot : catalog_.overdue())
      if (Leases::is_hidden_for_closed_port(*slot)) deaths.add(*slot, PortStep::found_dead);
    deaths.send_to(member);
  }
  last_tick_ = time_.running();
}

}  // namespace muster::core
