#pragma once

#include <utility>
#include <vector>

#include "server/core/base/outbox.hpp"
#include "server/core/cluster/membership.hpp"
#include "server/core/health/port_watch.hpp"

namespace muster::core {

/// Collects the notes about ports for all peers, so that each tick sends them in few messages.
class PortNoteBatch {
 public:
  /// The references must outlive this object.
  PortNoteBatch(const Membership& membership, Outbox& outbox, const PortWatch& ports)
      : membership_(membership), outbox_(outbox), ports_(ports) {}

  void add(const Slot& slot, peer::PortStep step) {
    if (membership_.any_linked()) notes_.emplace_back(slot.key(), ports_.note_for_peer(slot, step));
  }
  /// For an instance that this node does not have.
  void add(const Key& key, peer::PortStep step) { notes_.emplace_back(key, peer::PortNote{step}); }

  void send_to_all() {
    if (notes_.empty()) return;
    for (const auto& [node, member] : membership_.members()) send_copy(member);
    notes_.clear();
  }
  void send_to(const Membership::Member& member) {
    send_copy(member);
    notes_.clear();
  }

 private:
  void send_copy(const Membership::Member& member) {
    if (!member.linked) return;
    for (auto& part : in_parts(notes_)) outbox_.send(member.origin, peer::PortNotes{std::move(part)});
  }

  const Membership& membership_;
  Outbox& outbox_;
  const PortWatch& ports_;
  std::vector<std::pair<Key, peer::PortNote>> notes_;
};

}  // namespace muster::core
