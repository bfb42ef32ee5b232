#include "server/core/health/port_watch.hpp"

#include <xxhash.h>

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "server/core/base/guesses.hpp"
#include "server/core/values/checked_record.hpp"

namespace muster::core {
namespace {

constexpr std::uint32_t probe_period_max_s = 30;

std::uint32_t whole_seconds(Monotonic time) {
  return static_cast<std::uint32_t>(std::chrono::duration_cast<std::chrono::seconds>(time).count());
}

std::uint32_t probe_period_s(const Slot& slot) {
  return std::min(slot.entry->record.registration->lease.interval_s, probe_period_max_s);
}

// The flags of a fingerprint. They are stored, so they never change.
constexpr std::uint64_t second_port_flag = 1, own_address_flag = 2, found_dead_flag = 4, all_port_flags = 7;

std::uint64_t fingerprint_of(const Slot& slot, std::uint64_t flags) {
  const model::Addresses at = model::addresses_in(*slot.entry->record.registration->payload);
  const std::uint64_t seed = std::uint64_t{at.port.number} << 32U | std::uint64_t{at.secure_port.number} << 16U | flags;
  return (XXH3_64bits_withSeed(at.address.data(), at.address.size(), seed) & ~all_port_flags) | flags;
}

}  // namespace

peer::OpenPort PortWatch::open_port_of(const Slot& slot) {
  const PortRecord& known = slot.port;
  return {.second_port = known.is_second_,
          .own_address = known.is_at_own_address_,
          .closed_now = known.is_closed() || known.contact_ == Contact::made_by_peer,
          .found_dead = known.was_found_dead_};
}

void PortWatch::note_caller(Slot& slot, bool is_at_own_address) {
  if (is_at_own_address || slot.port.contact_ == Contact::none) slot.port.is_at_own_address_ = is_at_own_address;
}

void PortWatch::note_checks(Slot& slot, bool are_silent, bool was_found_dead) {
  PortRecord& known = slot.port;
  known.contact_ = Contact::made;
  known.was_found_dead_ = known.was_found_dead_ || was_found_dead;
  known.state_ = are_silent || known.was_found_dead_ ? Port::silent : Port::unknown;
}

bool PortWatch::awaits_first_result(const Slot& slot) {
  return slot.lease_state() == LeaseState::late && slot.port.contact_ == Contact::made &&
         slot.port.state_ == Port::unknown && !slot.port.last_probe_failed_;
}

void PortWatch::connected(Slot& slot, peer::OpenPort port) {
  slot.port.contact_ = Contact::made;
  slot.port.is_second_ = port.second_port;
  slot.port.is_at_own_address_ = port.own_address;
  remember(slot);
}

void PortWatch::remember(const Slot& slot) {
  const PortRecord& known = slot.port;
  fingerprints_[shard_of(slot)].write()[slot.key_hash] = fingerprint_of(
      slot, (known.is_second_ ? second_port_flag : 0) | (known.is_at_own_address_ ? own_address_flag : 0));
}

KnownPorts PortWatch::known() const {
  KnownPorts out;
  for (const auto& shard : fingerprints_) out.shards.push_back(shard.share());
  for (const Slot* slot : records_.catalog().overdue()) {
    if (!slot->port.was_found_dead_) continue;
    const KnownPorts::Fingerprints& shard = fingerprints_[shard_of(*slot)].read();
    if (const auto place = shard.find(slot->key_hash); place != shard.end())
      out.found_dead.push_back(
          {slot->key_hash, fingerprint_of(*slot, (place->second & all_port_flags) | found_dead_flag)});
  }
  return out;
}

void PortWatch::restore(const KnownPort& port) {
  Slot* slot = records_.catalog().find_live(port.key_hash);
  const std::uint64_t flags = port.fingerprint & all_port_flags;
  if (slot == nullptr || is_checked(slot->entry->record) || fingerprint_of(*slot, flags) != port.fingerprint) return;
  connected(*slot, {.second_port = (flags & second_port_flag) != 0, .own_address = (flags & own_address_flag) != 0});
  if ((flags & found_dead_flag) != 0) adopt_death(*slot);
}

void PortWatch::found_dead(Slot& slot) {
  slot.port.was_found_dead_ = true;
  if (is_checked(slot.entry->record)) return;
  remember(slot);
  tell_peers(slot);
}

/// A peer or an earlier boot has found the instance dead. One failed probe of this node confirms that.
void PortWatch::adopt_death(Slot& slot) {
  PortRecord& known = slot.port;
  if (known.state_ == Port::open || known.was_found_dead_) return;
  leases_.recall_failure(slot);
  if (!slot.is_overdue()) return;
  known.was_found_dead_ = known.last_probe_failed_ = true;
  remember(slot);
}

void PortWatch::tell_peers(const Slot& slot) {
  if (membership_.any_linked()) to_tell_[slot.key()] = false;
}

void PortWatch::permit(Slot& slot, peer::OpenPort port) {
  PortRecord& known = slot.port;
  known.is_at_own_address_ = port.own_address;
  if (known.contact_ == Contact::made && known.is_second_ == port.second_port) return;
  known.is_second_ = port.second_port;
  known.contact_ = port.closed_now ? Contact::made_by_peer : Contact::permitted;
  if (!port.closed_now) enqueue(slot, first_contacts_);
}

void PortWatch::written(Slot& slot, const Record* before) {
  if (slot.port.contact_ == Contact::none || is_checked(slot.entry->record)) return;
  const auto& payload = slot.entry->record.registration->payload;
  const bool second = slot.port.is_second_;
  if (before && (before->registration->payload == payload ||
                 target_of(*before->registration->payload, second) == target_of(*payload, second)))
    return;
  clear(slot);
  forget(slot);
}

void PortWatch::note(Slot& slot, ProbeResult result) {
  PortRecord& known = slot.port;
  const bool open = result == ProbeResult::connected;
  if (known.contact_ == Contact::none || (result == ProbeResult::unknown && time_.behind())) return;
  if (open && known.contact_ != Contact::made) remember(slot);
  if (open)
    known.contact_ = Contact::made;
  else if (known.contact_ == Contact::permitted)
    known.contact_ = Contact::none;
  if (!slot.is_overdue() || known.contact_ == Contact::none) return;
  const std::uint32_t now_s = whole_seconds(time_.running());
  if (!open && known.is_open_to_peer_ && now_s < known.next_probe_s_) return;
  known.is_open_to_peer_ = false;
  const bool confirmed = open || known.last_probe_failed_;
  known.last_probe_failed_ = !open;
  // Silence says nothing new about a port that has refused.
  const bool refused = result == ProbeResult::refused || known.state_ == Port::refused;
  if (confirmed) known.state_ = open ? Port::open : refused ? Port::refused : Port::silent;
  if (slot.port_speaks_for_it()) known.was_found_dead_ = false;
  known.next_probe_s_ = now_s + (confirmed ? probe_period_s(slot) : 1);
  if (open && membership_.any_linked()) to_tell_[slot.key()] = true;
}

/// The peer probes again after one period, so this node need not.
void PortWatch::note_open_to_peer(Slot& slot) {
  if (!slot.is_overdue() || !applies(Guess::open_to_peer)) return;
  PortRecord& known = slot.port;
  known.state_ = Port::open;
  known.last_probe_failed_ = false;
  known.is_open_to_peer_ = true;
  if (slot.port_speaks_for_it()) known.was_found_dead_ = false;
  known.next_probe_s_ = whole_seconds(time_.running()) + probe_period_s(slot) + 2;
}

void PortWatch::watch(Slot& slot) {
  PortRecord& known = slot.port;
  if (whole_seconds(time_.running()) < known.next_probe_s_) return;
  if (known.contact_ == Contact::none)
    known.state_ = Port::unknown;  // the result of a peer is too old
  else if (!slot.crash_watch.has_check() && !is_unreachable(slot.entry->record))
    enqueue(slot, overdue_);
}

void PortWatch::hurry(Slot& slot) {
  if (slot.port.contact_ != Contact::none && !is_unreachable(slot.entry->record)) enqueue(slot, overdue_);
}

/// The home node has checked whether the instance calls from this address.
std::optional<ProbeTarget> PortWatch::allowed_target(const Slot& slot) const {
  auto target = target_of(*slot.entry->record.registration->payload, slot.port.is_second_);
  const CrashDetectionSettings& rules = settings_.crash_detection;
  const bool allowed =
      target && rules.enabled &&
      may_probe(*target, Caller{slot.port.is_at_own_address_ ? target->address : std::string()}, rules);
  return allowed ? target : std::nullopt;
}

/// A queue also has instances that have ended since, so it needs a limit.
void PortWatch::enqueue(Slot& slot, std::deque<std::uint64_t>& queue) {
  if (slot.port.is_probing_ || queue.size() >= settings_.limits.instances) return;
  slot.port.is_probing_ = true;
  queue.push_back(slot.key_hash);
}

void PortWatch::begin_probes(std::deque<std::uint64_t>& queue, Probes::Urgency urgency) {
  for (; !queue.empty() && probes_.may_begin(urgency); queue.pop_front()) {
    for (Slot* slot : records_.catalog().tree().leaf(ContentTree::leaf_of(queue.front()))) {
      PortRecord& known = slot->port;
      if (slot->key_hash != queue.front() || !known.is_probing_) continue;
      known.is_probing_ = false;
      if (known.contact_ != Contact::permitted && !slot->is_overdue()) continue;
      auto target = known.contact_ != Contact::none ? allowed_target(*slot) : std::nullopt;
      if (!target) {
        const bool is_at_own_address = known.is_at_own_address_;
        clear(*slot);
        known.is_at_own_address_ = is_at_own_address;
        continue;
      }
      known.is_probing_ = true;
      const std::uint64_t id = probes_.next_id();
      running_[id] = {slot->key(), *target};
      probes_.begin({id, std::move(*target), 1});
    }
  }
}

void PortWatch::receive(const Probed& probed) {
  const auto running = running_.extract(probed.id);
  if (!running) return;
  const auto& [key, target] = running.mapped();
  Slot* slot = records_.find(key);
  if (!slot || !slot->live || is_checked(slot->entry->record)) return;
  slot->port.is_probing_ = false;
  const bool current = allowed_target(*slot) == target;
  if (current && probed.tried) note(*slot, probed.result);
  if (current && !probed.tried) {  // the lack may last, as that of IPv6 does
    slot->port.next_probe_s_ = whole_seconds(time_.running()) + probe_period_s(*slot);
    return;
  }
  if (slot->port.contact_ == Contact::permitted) enqueue(*slot, first_contacts_);
}

/// If this node or a third one has become the home, the instance may have an address that the sender does not know.
void PortWatch::receive(const model::Origin& peer, const peer::OpenPorts& message) {
  for (const auto& [key, port] : message.ports) {
    Slot* slot = records_.find(key);
    if (!slot || !slot->live || is_checked(slot->entry->record)) continue;
    const model::Origin& home = slot->entry->record.home.node;
    if (port.open_now) {
      note_open_to_peer(*slot);
    } else if (home == peer || (home != settings_.origin && !membership_.linked(home))) {
      permit(*slot, port);
      if (port.found_dead) adopt_death(*slot);
    }
  }
}

void PortWatch::pass_time() {
  begin_probes(overdue_, Probes::Urgency::overdue_lease);
  begin_probes(first_contacts_, Probes::Urgency::first_contact);
  tell_linked_peers();
  tell_new_peers();
}

/// Leaves out an instance that has registered another address meanwhile.
void PortWatch::tell_linked_peers() {
  std::vector<std::pair<Key, peer::OpenPort>> ports;
  for (const auto& [key, open_now] : std::exchange(to_tell_, {}))
    if (const Slot* slot = records_.find(key); slot && slot->live && slot->port.contact_ == Contact::made)
      ports.emplace_back(key, open_port_of(*slot)).second.open_now = open_now;
  for (auto& part : in_parts(ports)) outbox_.send_all(peer::OpenPorts{std::move(part)});
}

/// Each home node tells of its own instances, and all nodes tell of those whose home node is away.
void PortWatch::tell_new_peers() {
  std::erase_if(new_peers_, [this](const auto& item) {
    const auto& [peer, known] = item;
    const Membership::Member* member = membership_.find(peer);
    if (!member || !member->linked) return true;
    if (!member->known.covers(known)) return false;
    std::vector<std::pair<Key, peer::OpenPort>> ports;
    for (const Slot* slot : records_.catalog().slots_where([this](const Slot& each) {
           return each.live && !is_checked(each.entry->record) && each.port.contact_ >= Contact::made_by_peer &&
                  !membership_.linked(each.entry->record.home.node);
         }))
      ports.emplace_back(slot->key(), open_port_of(*slot));
    for (auto& part : in_parts(ports)) outbox_.send(peer, peer::OpenPorts{std::move(part)});
    return true;
  });
}

}  // namespace muster::core
