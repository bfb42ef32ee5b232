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

peer::OpenPort open_port_of(const Slot& slot) {
  const PortEvidence& evidence = slot.evidence;
  return {.second_port = evidence.second_port,
          .own_address = evidence.own_address,
          .closed_now = evidence.closed() || evidence.contact == Contact::made_by_peer,
          .found_dead = evidence.hidden_earlier};
}

// The flags of a fingerprint. They are stored, so they never change.
constexpr std::uint64_t second_port_flag = 1, own_address_flag = 2, found_dead_flag = 4, all_port_flags = 7;

std::uint64_t fingerprint_of(const Slot& slot, std::uint64_t flags) {
  const model::Addresses at = model::addresses_in(*slot.entry->record.registration->payload);
  const std::uint64_t seed = std::uint64_t{at.port.number} << 32U | std::uint64_t{at.secure_port.number} << 16U | flags;
  return (XXH3_64bits_withSeed(at.address.data(), at.address.size(), seed) & ~all_port_flags) | flags;
}

}  // namespace

void PortWatch::connected(Slot& slot, peer::OpenPort port) {
  slot.evidence.contact = Contact::made;
  slot.evidence.second_port = port.second_port;
  slot.evidence.own_address = port.own_address;
  remember(slot);
}

void PortWatch::remember(const Slot& slot) {
  const PortEvidence& evidence = slot.evidence;
  fingerprints_[shard_of(slot)].write()[slot.key_hash] = fingerprint_of(
      slot, (evidence.second_port ? second_port_flag : 0) | (evidence.own_address ? own_address_flag : 0));
}

KnownPorts PortWatch::known() const {
  KnownPorts out;
  for (const auto& shard : fingerprints_) out.shards.push_back(shard.share());
  for (const Slot* slot : records_.catalog().overdue()) {
    if (!slot->evidence.hidden_earlier) continue;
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

void PortWatch::found_dead(const Slot& slot) {
  remember(slot);
  tell_peers(slot);
}

/// A peer or an earlier boot has found the instance dead. One failed probe of this node confirms that.
void PortWatch::adopt_death(Slot& slot) {
  PortEvidence& evidence = slot.evidence;
  if (evidence.port == Port::open || evidence.hidden_earlier) return;
  leases_.recall_failure(slot);
  if (slot.lease == LeaseState::ok) return;
  evidence.hidden_earlier = evidence.failed = true;
  remember(slot);
}

void PortWatch::tell_peers(const Slot& slot) {
  if (membership_.any_linked()) to_tell_[slot.key()] = false;
}

void PortWatch::permit(Slot& slot, peer::OpenPort port) {
  PortEvidence& evidence = slot.evidence;
  evidence.own_address = port.own_address;
  if (evidence.contact == Contact::made && evidence.second_port == port.second_port) return;
  evidence.second_port = port.second_port;
  evidence.contact = port.closed_now ? Contact::made_by_peer : Contact::permitted;
  if (!port.closed_now) enqueue(slot, first_contacts_);
}

void PortWatch::written(Slot& slot, const Record* before) {
  if (slot.evidence.contact == Contact::none || is_checked(slot.entry->record)) return;
  const auto& payload = slot.entry->record.registration->payload;
  const bool second = slot.evidence.second_port;
  if (before && (before->registration->payload == payload ||
                 target_of(*before->registration->payload, second) == target_of(*payload, second)))
    return;
  slot.evidence = {};
  forget(slot);
}

void PortWatch::note(Slot& slot, ProbeResult result) {
  PortEvidence& evidence = slot.evidence;
  const bool open = result == ProbeResult::connected;
  if (evidence.contact == Contact::none || (result == ProbeResult::unknown && time_.behind())) return;
  if (open && evidence.contact != Contact::made) remember(slot);
  if (open)
    evidence.contact = Contact::made;
  else if (evidence.contact == Contact::permitted)
    evidence.contact = Contact::none;
  if (slot.lease == LeaseState::ok || evidence.contact == Contact::none) return;
  const std::uint32_t now_s = whole_seconds(time_.running());
  if (!open && evidence.by_peer && now_s < evidence.next_probe_s) return;
  evidence.by_peer = false;
  const bool confirmed = open || evidence.failed;
  evidence.failed = !open;
  // Silence says nothing new about a port that has refused.
  const bool refused = result == ProbeResult::refused || evidence.port == Port::refused;
  if (confirmed) evidence.port = open ? Port::open : refused ? Port::refused : Port::silent;
  if (slot.port_speaks_for_it()) evidence.hidden_earlier = false;
  evidence.next_probe_s = now_s + (confirmed ? probe_period_s(slot) : 1);
  if (open && membership_.any_linked()) to_tell_[slot.key()] = true;
}

/// The peer probes again after one period, so this node need not.
void PortWatch::note_open_to_peer(Slot& slot) {
  if (slot.lease == LeaseState::ok || !applies(Guess::open_to_peer)) return;
  PortEvidence& evidence = slot.evidence;
  evidence.port = Port::open;
  evidence.failed = false;
  evidence.by_peer = true;
  if (slot.port_speaks_for_it()) evidence.hidden_earlier = false;
  evidence.next_probe_s = whole_seconds(time_.running()) + probe_period_s(slot) + 2;
}

void PortWatch::watch(Slot& slot) {
  PortEvidence& evidence = slot.evidence;
  if (whole_seconds(time_.running()) < evidence.next_probe_s) return;
  if (evidence.contact == Contact::none)
    evidence.port = Port::unknown;  // the result of a peer is too old
  else if (slot.port.check == 0 && !is_unreachable(slot.entry->record))
    enqueue(slot, overdue_);
}

void PortWatch::hurry(Slot& slot) {
  if (slot.evidence.contact != Contact::none && !is_unreachable(slot.entry->record)) enqueue(slot, overdue_);
}

/// The home node has checked whether the instance calls from this address.
std::optional<ProbeTarget> PortWatch::allowed_target(const Slot& slot) const {
  auto target = target_of(*slot.entry->record.registration->payload, slot.evidence.second_port);
  const CrashDetectionSettings& rules = settings_.crash_detection;
  const bool allowed = target && rules.enabled &&
                       may_probe(*target, Caller{slot.evidence.own_address ? target->address : std::string()}, rules);
  return allowed ? target : std::nullopt;
}

/// A queue also has instances that have ended since, so it needs a limit.
void PortWatch::enqueue(Slot& slot, std::deque<std::uint64_t>& queue) {
  if (slot.evidence.probing || queue.size() >= settings_.limits.instances) return;
  slot.evidence.probing = true;
  queue.push_back(slot.key_hash);
}

void PortWatch::begin_probes(std::deque<std::uint64_t>& queue, Probes::Urgency urgency) {
  for (; !queue.empty() && probes_.may_begin(urgency); queue.pop_front()) {
    for (Slot* slot : records_.catalog().tree().leaf(ContentTree::leaf_of(queue.front()))) {
      PortEvidence& evidence = slot->evidence;
      if (slot->key_hash != queue.front() || !evidence.probing) continue;
      evidence.probing = false;
      if (evidence.contact != Contact::permitted && slot->lease == LeaseState::ok) continue;
      auto target = evidence.contact != Contact::none ? allowed_target(*slot) : std::nullopt;
      if (!target) {
        evidence = {};
        continue;
      }
      evidence.probing = true;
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
  slot->evidence.probing = false;
  const bool current = allowed_target(*slot) == target;
  if (current && probed.tried) note(*slot, probed.result);
  if (current && !probed.tried) {  // the lack may last, as that of IPv6 does
    slot->evidence.next_probe_s = whole_seconds(time_.running()) + probe_period_s(*slot);
    return;
  }
  if (slot->evidence.contact == Contact::permitted) enqueue(*slot, first_contacts_);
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
    if (const Slot* slot = records_.find(key); slot && slot->live && slot->evidence.contact == Contact::made)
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
           return each.live && !is_checked(each.entry->record) && each.evidence.contact >= Contact::made_by_peer &&
                  !membership_.linked(each.entry->record.home.node);
         }))
      ports.emplace_back(slot->key(), open_port_of(*slot));
    for (auto& part : in_parts(ports)) outbox_.send(peer, peer::OpenPorts{std::move(part)});
    return true;
  });
}

}  // namespace muster::core
