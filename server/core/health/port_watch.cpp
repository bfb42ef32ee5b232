#include "server/core/health/port_watch.hpp"

#include <xxhash.h>

#include <algorithm>
#include <chrono>

#include "server/core/base/guesses.hpp"
#include "server/core/values/checked_record.hpp"

namespace muster::core {
namespace {

constexpr std::uint32_t probe_period_max_s = 30;
constexpr unsigned failures_to_close = 2;
/// A peer that has found a port open probes it again after one period. Its result has arrived this much later.
constexpr Monotonic peer_delay_max{2'000'000};
/// A kept connection whose client is silent has been closed after this time.
constexpr Monotonic kept_silence_max{30'000'000};

Monotonic probe_period(const Slot& slot) {
  return std::chrono::seconds(std::min(slot.entry->record.registration->lease.interval_s, probe_period_max_s));
}

bool has_overdue_lease(const Slot& slot) {
  return slot.is_overdue() && !is_checked(slot.entry->record);
}

/// The port that the instance's check connects to, or else a port that it has registered.
std::optional<ProbeTarget> port_of(const Record& record, bool is_second) {
  const std::string_view payload = *record.registration->payload;
  if (is_checked(record)) {
    const CheckTarget check = check_target_of(payload);
    const auto address = model::parse_ip_address(check.address);
    if (check.connects_to_instance() && address) return ProbeTarget{model::to_string(*address), check.port};
  }
  return target_of(payload, is_second);
}

/// Zero if the instance has no such port.
std::uint64_t hash_of_port(const Record& record, bool is_second) {
  const auto port = port_of(record, is_second);
  return port ? XXH3_64bits_withSeed(port->address.data(), port->address.size(), port->port) | 1U : 0;
}

}  // namespace

// --- which ports were reached

void PortWatch::note_caller(Slot& slot, bool is_at_own_address) {
  if (is_at_own_address || slot.port.contact_ == Contact::none) slot.port.is_at_own_address_ = is_at_own_address;
}

void PortWatch::connected(Slot& slot, peer::OpenPort port) {
  slot.port.contact_ = Contact::made;
  slot.port.is_second_ = port.second_port;
  slot.port.is_at_own_address_ = port.own_address;
  reached_.remember(slot);
}

KnownPorts PortWatch::known() const {
  std::vector<const Slot*> dead;
  for (const Slot* slot : records_.catalog().overdue())
    if (slot->port.was_found_dead_) dead.push_back(slot);
  for (const std::uint64_t key_hash : looks_.key_hashes())
    if (const Slot* slot = records_.catalog().find_live(key_hash); slot != nullptr && slot->port.is_on_silent_host_)
      dead.push_back(slot);
  return reached_.to_store(dead);
}

void PortWatch::restore(const KnownPort& port) {
  Slot* slot = records_.catalog().find_live(port.key_hash);
  const auto stored = slot != nullptr ? ReachedPorts::read(*slot, port) : std::nullopt;
  if (!stored) return;
  connected(*slot, *stored);
  if (stored->found_dead && !is_checked(slot->entry->record)) adopt_death(*slot);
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
  if (!port.closed_now) queue_first_contact(slot);
}

peer::OpenPort PortWatch::open_port_of(const Slot& slot) {
  const PortRecord& known = slot.port;
  return {.second_port = known.is_second_,
          .own_address = known.is_at_own_address_,
          .closed_now = known.is_closed() || known.is_on_silent_host_ || known.contact_ == Contact::made_by_peer,
          .found_dead = known.was_found_dead_};
}

peer::PortNote PortWatch::note_for_peer(const Slot& slot, peer::PortStep step) const {
  const PortRecord& known = slot.port;
  return {step, hash_of_port(slot.entry->record, known.is_second_), known.is_second_, known.is_at_own_address_};
}

bool PortWatch::take_word(Slot& slot, const peer::PortNote& note) {
  if (note.port == 0 || note.port != hash_of_port(slot.entry->record, note.second_port)) return false;
  if (slot.port.contact_ < Contact::made_by_peer)
    permit(slot, {.second_port = note.second_port, .own_address = note.own_address, .closed_now = true});
  return true;
}

std::optional<ProbeTarget> PortWatch::target(const Slot& slot) const {
  return slot.port.contact_ >= Contact::made_by_peer ? allowed_target(slot) : std::nullopt;
}

/// The home node has checked whether the instance calls from this address.
std::optional<ProbeTarget> PortWatch::allowed_target(const Slot& slot) const {
  const CrashDetectionSettings& rules = settings_.crash_detection;
  if (!rules.enabled) return std::nullopt;
  const Record& record = slot.entry->record;
  auto port = port_of(record, slot.port.is_second_);
  if (!port || may_probe(*port, Caller{slot.port.is_at_own_address_ ? port->address : std::string()}, rules))
    return port;
  const auto address = is_checked(record) ? model::parse_ip_address(port->address) : std::nullopt;
  return address && model::may_check(*address, settings_.checks.allow) ? port : std::nullopt;
}

void PortWatch::written(Slot& slot, const Record* before) {
  if (slot.port.contact_ == Contact::none) return;
  const Record& record = slot.entry->record;
  const bool second = slot.port.is_second_;
  if (before && (before->registration->payload == record.registration->payload ||
                 port_of(*before, second) == port_of(record, second)))
    return;
  forget(slot);
}

void PortWatch::forget(Slot& slot) {
  reached_.forget(slot);
  looks_.end(slot.key_hash);
  slot.port = {};
}

/// The queue also has instances that have ended since, so it needs a limit.
void PortWatch::queue_first_contact(Slot& slot) {
  if (slot.port.awaits_first_contact_ || first_contacts_.size() >= settings_.limits.instances) return;
  slot.port.awaits_first_contact_ = true;
  first_contacts_.push_back(slot.key_hash);
}

void PortWatch::begin_first_contacts() {
  for (; !first_contacts_.empty() && probes_.may_begin(Probes::Urgency::first_contact); first_contacts_.pop_front()) {
    Slot* slot = records_.catalog().find_live(first_contacts_.front());
    if (slot == nullptr || !slot->port.awaits_first_contact_) continue;
    const bool is_wanted = slot->port.contact_ == Contact::permitted;
    auto port = is_wanted ? allowed_target(*slot) : std::nullopt;
    slot->port.awaits_first_contact_ = port.has_value();
    if (port)
      begin_probe(*slot, std::move(*port), /*is_first_contact=*/true);
    else if (is_wanted)
      slot->port.contact_ = Contact::none;
  }
}

// --- looks

const Look* PortWatch::look_at(const Slot& slot) const {
  static constexpr Look without_probes;  // another instance with the same hash may have ended the look
  if (!slot.port.is_watched_ && !slot.port.is_suspected_) return nullptr;
  const Look* look = looks_.find(slot.key_hash);
  return look != nullptr ? look : &without_probes;
}

/// The look of a lease that has recovered stays in `looks_` until its next probe is due. Its results must not count.
void PortWatch::begin_look(const Slot& slot) {
  if (look_at(slot) != nullptr) return;
  looks_.end(slot.key_hash);
  looks_.at(slot.key_hash);
}

void PortWatch::watch(Slot& slot) {
  if (slot.port.is_watched_ || slot.port.contact_ == Contact::none) return;
  begin_look(slot);
  slot.port.is_watched_ = true;
  // The result of crash detection's probe is on its way.
  probe_by(slot, time_.running() + (slot.crash_watch.has_check() ? 2 * retry_period : Monotonic{0}));
}

void PortWatch::set_suspected(Slot& slot, bool is_suspected) {
  PortRecord& known = slot.port;
  if (is_suspected) begin_look(slot);
  known.is_suspected_ = is_suspected;
  if (is_suspected) return;
  known.is_on_silent_host_ = false;
  if (!known.is_watched_) looks_.end(slot.key_hash);
  if (known.contact_ == Contact::made_by_peer && !slot.is_overdue()) known.contact_ = Contact::none;
}

void PortWatch::probe_by(const Slot& slot, Monotonic due, Looks::Priority priority) {
  if (slot.port.is_watched_ || slot.port.is_suspected_) looks_.probe_by(slot.key_hash, due, priority);
}

bool PortWatch::awaits_first_result(const Slot& slot) const {
  if (slot.lease_state() != LeaseState::late || slot.port.state_ != Port::unknown) return false;
  if (is_checked(slot.entry->record)) return true;
  const Look* look = look_at(slot);
  return slot.port.contact_ == Contact::made && !slot.port.was_found_dead_ && (look == nullptr || look->failures == 0);
}

void PortWatch::begin_probes(Looks::Priority priority, Probes::Urgency urgency) {
  while (probes_.may_begin(urgency)) {
    const auto due = looks_.take_due(priority, time_.running());
    if (!due) return;
    Slot* slot = records_.catalog().find_live(*due);
    if (slot == nullptr || look_at(*slot) == nullptr) {
      looks_.end(*due);
      continue;
    }
    looks_.at(*due).last_probe = time_.running();
    if (slot->port.is_watched_) probe_by(*slot, time_.running() + probe_period(*slot));
    if (is_unreachable(slot->entry->record) || !settings_.self_preservation.enabled) continue;
    auto port = slot->port.contact_ != Contact::none ? allowed_target(*slot) : std::nullopt;
    if (port) {
      begin_probe(*slot, std::move(*port), /*is_first_contact=*/false);
    } else if (!is_checked(slot->entry->record)) {
      slot->port.state_ = Port::unknown;  // the result of a peer is too old, or the settings have changed
      slot->port.contact_ = Contact::none;
      slot->port.is_watched_ = slot->port.was_found_dead_ = false;
    }
  }
}

void PortWatch::begin_probe(const Slot& slot, ProbeTarget target, bool is_first_contact) {
  const std::uint64_t id = probes_.next_id();
  running_[id] = {slot.key_hash, target, time_.running(), is_first_contact};
  probes_.begin({id, std::move(target), 1, /*is_for_host=*/is_checked(slot.entry->record)});
}

void PortWatch::receive(const Probed& probed) {
  const auto node = running_.extract(probed.id);
  Slot* slot = node ? records_.catalog().find_live(node.mapped().key_hash) : nullptr;
  if (slot == nullptr) return;
  const Running& probe = node.mapped();
  if (probe.is_first_contact) slot->port.awaits_first_contact_ = false;
  const bool is_current = allowed_target(*slot) == probe.target;
  if (look_at(*slot) != nullptr) looks_.at(slot->key_hash).was_untried = !probed.tried;
  if (is_current && !probed.tried) return;  // the lack may last, as that of IPv6 does
  if (is_current) note(*slot, probed.result, probe.began);
  if (slot->port.contact_ == Contact::permitted) queue_first_contact(*slot);
}

void PortWatch::note(Slot& slot, ProbeResult result, Monotonic began) {
  PortRecord& known = slot.port;
  if (known.contact_ == Contact::none) return;
  if (result == ProbeResult::unknown && time_.behind()) return probe_by(slot, time_.running());
  if (result == ProbeResult::connected) {
    if (std::exchange(known.contact_, Contact::made) != Contact::made) reached_.remember(slot);
    note_open(slot, Monotonic{0});
    if (has_overdue_lease(slot) && membership_.any_linked()) to_tell_[slot.key()] = true;
  } else if (known.contact_ == Contact::permitted) {
    known.contact_ = Contact::none;
  } else {
    note_failure(slot, result, began);
  }
}

/// For the time `trusted_for`, failures at this node change nothing.
void PortWatch::note_open(Slot& slot, Monotonic trusted_for) {
  if (slot.port.is_suspected_) note_answer(slot);
  if (!has_overdue_lease(slot)) return;
  begin_look(slot);
  slot.port.is_watched_ = true;
  slot.port.state_ = Port::open;
  if (slot.port_speaks_for_it()) slot.port.was_found_dead_ = false;
  looks_.at(slot.key_hash) = {.answered_until = time_.running() + trusted_for};
  looks_.cancel_probes(slot.key_hash);
  probe_by(slot, time_.running() + std::max(probe_period(slot), trusted_for));
}

void PortWatch::note_failure(Slot& slot, ProbeResult result, Monotonic began) {
  PortRecord& known = slot.port;
  if (has_overdue_lease(slot)) watch(slot);
  if (look_at(slot) == nullptr) return;
  Look& look = looks_.at(slot.key_hash);
  if (began < look.answered_until) return;
  if (look.failures++ == 0) look.first_failure = began;
  look.last_failure = began;
  look.was_refused = result == ProbeResult::refused;
  if (!has_overdue_lease(slot)) return;
  if (!look.was_refused) failing_.push_back(slot.key_hash);
  if (look.failures < failures_to_close && !known.was_found_dead_) return probe_by(slot, began + retry_period);
  // Silence says nothing new about a port that has refused.
  known.state_ = look.was_refused || known.state_ == Port::refused ? Port::refused : Port::silent;
}

void PortWatch::note_answer(Slot& slot) {
  answered_.push_back(slot.key_hash);
  looks_.at(slot.key_hash) = {.answered_until = time_.running()};
  set_suspected(slot, false);
}

void PortWatch::note_heartbeat(Slot& slot, bool is_from_client) {
  const Look& look = *look_at(slot);
  const bool has_outlasted_silence = look.failures > 0 && time_.running() - look.first_failure > kept_silence_max;
  const bool may_have_waited = leases_.absence().sent_at(time_.monotonic()) < time_.monotonic();
  if (!is_checked(slot.entry->record) && !may_have_waited && (is_from_client || has_outlasted_silence))
    note_answer(slot);
}

void PortWatch::note_checks(Slot& slot, bool are_silent, bool was_found_dead) {
  PortRecord& known = slot.port;
  known.was_found_dead_ = known.was_found_dead_ || was_found_dead;
  known.state_ = are_silent || known.was_found_dead_ ? Port::silent : Port::unknown;
}

void PortWatch::found_dead(Slot& slot) {
  slot.port.was_found_dead_ = true;
  if (is_checked(slot.entry->record)) return;
  reached_.remember(slot);
  tell_peers(slot);
}

void PortWatch::adopt_death(Slot& slot) {
  PortRecord& known = slot.port;
  if (known.state_ == Port::open || known.was_found_dead_) return;
  leases_.recall_failure(slot);
  if (!slot.is_overdue()) return;
  known.was_found_dead_ = true;
  if (known.is_on_silent_host_ && !known.is_closed()) known.state_ = Port::silent;  // its probes have failed already
  reached_.remember(slot);
}

// --- peers

/// If this node or a third one has become the home, the instance may have an address that the sender does not know.
void PortWatch::receive(const model::Origin& peer, const peer::OpenPorts& message) {
  for (const auto& [key, port] : message.ports) {
    Slot* slot = records_.find(key);
    if (!slot || !slot->live || is_checked(slot->entry->record)) continue;
    const model::Origin& home = slot->entry->record.home.node;
    if (port.open_now) {
      if (applies(Guess::open_to_peer)) note_open(*slot, probe_period(*slot) + peer_delay_max);
    } else if (home == peer || (home != settings_.origin && !membership_.linked(home))) {
      permit(*slot, port);
      if (port.found_dead) adopt_death(*slot);
    }
  }
}

void PortWatch::pass_time() {
  begin_probes(Looks::Priority::lease, Probes::Urgency::overdue_lease);
  begin_probes(Looks::Priority::suspect, Probes::Urgency::overdue_lease);
  begin_first_contacts();
  begin_probes(Looks::Priority::spare, Probes::Urgency::first_contact);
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
