#include "server/core/health/ports.hpp"

#include <algorithm>
#include <chrono>

#include "server/core/encoding/wall_times.hpp"
#include "server/core/health/probe_targets.hpp"
#include "server/core/values/status_rules.hpp"

namespace muster::core {
namespace {

constexpr std::uint8_t first_probes_max = 3;
/// Behind a proxy, every instance has an obstacle, and each note costs a write and memory on all nodes. Beyond these
/// limits only the home node knows the obstacle.
constexpr std::size_t noted_obstacles_max = 10'000;
constexpr unsigned notes_per_second = 100;

}  // namespace

bool should_listen(const Record& record) {
  return record.registration->reported == Status::up || status_under(override_value(record), record) == Status::up;
}

void Ports::note_caller(Slot& slot, const Caller& caller) const {
  const auto target = target_of(*slot.entry->record.registration->payload, slot.port.is_second_);
  const bool is_own = target && calls_from_host_of(caller, *target, settings_.crash_detection);
  if (is_own || !slot.port.was_reached_) slot.port.is_at_own_address_ = is_own;
}

void Ports::begin_to_learn(Slot& slot, const Caller* caller) {
  PortRecord& port = slot.port;
  if (port.is_note_due_) set_obstacle(slot, port.obstacle_);
  if (port.was_reached_since_registration_ || port.failures_ >= first_probes_max) return;
  if (caller != nullptr) note_caller(slot, *caller);
  if (!should_listen(slot.entry->record) || prober_.request(slot, Urgency::first)) return;
  port.failures_ = first_probes_max;
  if (port_of(slot.entry->record, port.is_second_))
    set_obstacle(slot, port.is_at_own_address_ ? ProbeObstacle::loopback : ProbeObstacle::other_address);
}

void Ports::learn_checked(Slot& slot, bool is_at_own_address) {
  slot.port.is_at_own_address_ = is_at_own_address;
  prober_.request(slot, Urgency::first);
}

void Ports::registered(Slot& slot) const {
  slot.port.was_reached_since_registration_ = false;
  slot.port.failures_ = 0;
  if (!slot.port.was_reached_) slot.port.is_at_own_address_ = false;
}

void Ports::crashed(Slot& slot) const {
  slot.port.was_reached_since_registration_ = false;
  slot.port.failures_ = first_probes_max - 1;
}

void Ports::forget(Slot& slot) {
  reached_.forget(slot);
  prober_.forget(slot);
  slot.port = {};
}

void Ports::note(const ProbeOutcome& outcome) {
  Slot& slot = *outcome.slot;
  PortRecord& port = slot.port;
  if (outcome.result != ProbeResult::connected) {
    if (outcome.urgency == Urgency::first && is_home(slot)) note_first_failure(slot);
    return;
  }
  if (port.was_reached_since_registration_) return;
  port.was_reached_ = port.was_reached_since_registration_ = true;
  port.has_tried_other_port_ = false;
  reached_.remember(slot);
  if (!is_home(slot)) return;
  set_obstacle(slot, ProbeObstacle::none);
  reached_in_this_tick_.push_back(slot.key_hash);
}

void Ports::note_first_failure(Slot& slot) {
  PortRecord& port = slot.port;
  if (port_of(slot.entry->record, !port.is_second_)) {
    port.is_second_ = !port.is_second_;
    port.has_tried_other_port_ = !port.has_tried_other_port_;
    if (port.has_tried_other_port_ && prober_.request(slot, Urgency::first)) return;
  }
  ++port.failures_;
  set_obstacle(slot, ProbeObstacle::closed_port);
}

bool Ports::is_promising(const Slot& slot) const {
  return slot.port.was_reached_ || Prober::is_queued(slot, Urgency::first) || prober_.is_running(slot);
}

/// Writes the obstacle into the record. If too many were written lately, the next renewal does so.
void Ports::set_obstacle(Slot& slot, ProbeObstacle obstacle) {
  PortRecord& port = slot.port;
  if (std::exchange(port.obstacle_, obstacle) != obstacle)
    port.obstacle_since_s_ = static_cast<std::uint32_t>(time_.wall_ms() / 1000);
  port.is_note_due_ = false;
  const auto stored = field::probe_obstacle.in(slot.entry->record);
  if (stored.value.value_or(ProbeObstacle::none) == obstacle) return;
  if (!stored.version && (settings_.peers == 0 || catalog_.noted_obstacles() >= noted_obstacles_max)) return;
  if (time_.running() - notes_since_ >= std::chrono::seconds(1)) {
    notes_since_ = time_.running();
    notes_ = 0;
  }
  port.is_note_due_ = ++notes_ > notes_per_second;
  if (!port.is_note_due_) records_.set_field(slot, field::probe_obstacle, obstacle);
}

NotProbed Ports::not_probed(const Slot& slot) const {
  const Record& record = slot.entry->record;
  const PortRecord& port = slot.port;
  const WallMs registered_ms = slot.entry->times.registered_ms;
  if (!settings_.crash_detection.enabled) return {ProbeObstacle::disabled, 0};
  if (const ProbeObstacle obstacle = obstacle_in(*record.registration->payload); obstacle != ProbeObstacle::none)
    return {obstacle, registered_ms};
  const auto [version, stored] = field::probe_obstacle.in(record);
  const NotProbed noted = stored ? NotProbed{*stored, time_of_write(record, version)} : NotProbed{};
  if (!is_home(slot)) return noted;
  if (settings_.peers > 0 && !membership_.any_linked()) return {ProbeObstacle::no_peer, 0};
  if (Prober::is_queued(slot, Urgency::first) && port.obstacle_ == ProbeObstacle::none)
    return {ProbeObstacle::queued, 0};
  if (port.obstacle_ == noted.obstacle) return noted;
  return {port.obstacle_, std::max(WallMs{port.obstacle_since_s_} * 1000, registered_ms)};
}

// --- peers

peer::PortReport Ports::described(const Slot& slot, peer::PortReport report) {
  report.port = hash_of_port(slot.entry->record, slot.port.is_second_);
  report.second_port = slot.port.is_second_;
  report.own_address = slot.port.is_at_own_address_;
  return report;
}

void Ports::tell_peers(const Slot& slot, peer::PortReport report) {
  if (membership_.any_linked()) reports_.emplace_back(slot.key(), described(slot, report));
}

void Ports::send() {
  if (reports_.empty()) return;
  for (auto& part : in_parts(std::exchange(reports_, {}))) outbox_.send_all(peer::PortReports{std::move(part)});
}

bool Ports::accept(Slot& slot, const peer::PortReport& report) {
  if (report.port != hash_of_port(slot.entry->record, report.second_port)) return false;
  PortRecord& port = slot.port;
  const bool is_news = report.state == peer::PortState::reached;
  if (is_news && port.is_second_ != report.second_port) forget(slot);
  if (!port.was_reached_) port.is_second_ = report.second_port;
  if (report.own_address) port.is_at_own_address_ = true;
  if (is_news && !port.was_reached_) prober_.request(slot, Urgency::first);
  return true;
}

void Ports::pass_time() {
  for (const std::uint64_t key_hash : std::exchange(reached_in_last_tick_, std::exchange(reached_in_this_tick_, {})))
    if (const Slot* slot = catalog_.find_live(key_hash); slot != nullptr && slot->port.was_reached_)
      tell_peers(*slot, {peer::PortState::reached});
  // Each home node tells a new peer of its own instances, and all nodes tell of those whose home node is away.
  std::erase_if(new_peers_, [this](const auto& item) {
    const auto& [peer, known] = item;
    const Membership::Member* member = membership_.find(peer);
    if (member == nullptr || !member->linked) return true;
    if (!member->known.covers(known)) return false;
    const auto is_told = [this](const Slot& slot) {
      return slot.live && slot.port.was_reached_ && !membership_.linked(slot.entry->record.home.node);
    };
    std::vector<std::pair<Key, peer::PortReport>> reports;
    for (const Slot* slot : catalog_.slots_where(is_told))
      reports.emplace_back(slot->key(), described(*slot, {peer::PortState::reached}));
    for (auto& part : in_parts(reports)) outbox_.send(peer, peer::PortReports{std::move(part)});
    return true;
  });
}

bool Ports::restore(Slot& slot, const KnownPort& port) {
  const auto stored = ReachedPorts::read(slot, port);
  if (!stored) return false;
  slot.port.was_reached_ = slot.port.was_reached_since_registration_ = true;
  slot.port.is_second_ = stored->is_second;
  slot.port.is_at_own_address_ = stored->is_at_own_address;
  reached_.remember(slot);
  return stored->was_found_dead;
}

}  // namespace muster::core
