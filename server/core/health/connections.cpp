#include "server/core/health/connections.hpp"

namespace muster::core {
namespace {

using namespace std::chrono_literals;

/// If more instances renew over one connection, it is that of a proxy, and its end says nothing about them.
constexpr std::size_t keys_per_connection = 64;
/// A kept connection belongs to one process, however many instances that has.
constexpr std::size_t keys_per_kept_connection = 20'000;
/// After so many connections with one request each, their end is no signal.
constexpr unsigned short_connections_max = 3;
/// Nor is the end of such a connection right after its response.
constexpr Monotonic closes_after_response = 250ms;
/// A balancer that stops may need this long to close all its connections.
constexpr Monotonic ends_together = 5s;

}  // namespace

bool Connections::note_renewal(Slot& slot, const Caller& caller) const {
  ClientConnection& connection = slot.connection;
  const bool is_same = caller.connection != 0 && connection.id_ == caller.connection;
  connection.id_ = caller.connection;
  connection.is_kept_ = caller.keeps_connection;
  connection.is_reused_ = connection.is_reused_ || is_same || caller.keeps_connection;
  connection.is_followed_ = connection.is_followed_ && is_same;
  return is_same;
}

void Connections::begin_to_follow(Slot& slot, const Caller& caller) {
  ClientConnection& connection = slot.connection;
  connection.id_ = caller.connection;
  if (caller.connection == 0 || (!connection.is_reused_ && connection.short_ones_ == short_connections_max)) return;
  if (!caller.keeps_connection && !ports_.is_promising(slot) && should_listen(slot.entry->record)) return;
  auto& keys = followed_[caller.connection];
  connection.is_followed_ = keys.size() < (caller.keeps_connection ? keys_per_kept_connection : keys_per_connection);
  if (connection.is_followed_) keys.insert(slot.key_hash);
}

void Connections::registered(Slot& slot) const {
  slot.connection.id_ = 0;
  slot.connection.is_reused_ = slot.connection.is_followed_ = slot.connection.is_kept_ = false;
}

void Connections::note_kept(const Caller& caller) {
  if (caller.connection == 0 || kept_.contains(caller.connection)) return;
  kept_.emplace(caller.connection, Kept{caller.address, time_.running()});
  sources_[caller.address].open.emplace(time_.running(), caller.connection);
}

/// Returns null if it is no kept connection.
Connections::Departure* Connections::end_kept(std::uint64_t connection) {
  const auto place = kept_.find(connection);
  if (place == kept_.end()) return nullptr;
  Source& source = sources_.at(place->second.address);
  source.open.erase({place->second.since, connection});
  source.end_before = std::exchange(source.last_end, time_.running());
  ++source.departures;
  departures_.push_back({std::move(place->second.address), time_.running()});
  kept_.erase(place);
  return &departures_.back();
}

void Connections::closed(std::uint64_t id, bool by_client) {
  Departure* const departure = end_kept(id);
  const auto place = followed_.find(id);
  if (place == followed_.end()) return;
  const auto keys = std::move(place->second);
  followed_.erase(place);
  if (!by_client) return;
  for (const std::uint64_t key_hash : keys) {
    Slot* slot = catalog_.find_live(key_hash);
    if (slot == nullptr || slot->connection.id_ != id) continue;
    ClientConnection& connection = slot->connection;
    connection.id_ = 0;
    connection.is_followed_ = connection.is_kept_ = false;
    if (!connection.is_reused_ && connection.short_ones_ < short_connections_max) ++connection.short_ones_;
    if (!connection.is_reused_ && time_.running() - slot->lease.renewed() < closes_after_response) continue;
    if (!leases_.is_home(*slot)) continue;
    if (departure != nullptr) {
      departure->leases.emplace_back(key_hash, slot->entry->record.home.version);
      ports_.note_caller(*slot, Caller{departure->address});
      leases_.make_late(*slot);
    }
    suspects_.signal_close(*slot, departure != nullptr ? Close::departure : Close::by_client);
  }
}

/// Whether all other connections from its address have ended too, and at least one at about the same time.
bool Connections::has_ended_with_others(const Departure& departure) const {
  const Source& source = sources_.at(departure.address);
  const bool has_older = !source.open.empty() && source.open.begin()->first < departure.at;
  return !has_older && source.end_before >= departure.at - ends_together;
}

void Connections::pass_time() {
  const Monotonic ended_by = time_.running() - time_to_return;
  for (; !departures_.empty() && departures_.front().at <= ended_by; departures_.pop_front()) {
    const Departure& departure = departures_.front();
    const bool hears_of_returns =
        (settings_.peers == 0 || membership_.any_linked()) && !leases_.absence().is_isolated();
    if (hears_of_returns && !has_ended_with_others(departure)) {
      for (const auto& [key_hash, home] : departure.leases) {
        Slot* slot = catalog_.find_live(key_hash);
        if (slot == nullptr || slot->entry->record.home.version != home) continue;
        if (slot->connection.id_ == 0 && slot->lease.renewed() <= departure.at) suspects_.signal_no_return(*slot);
      }
    }
    if (Source& source = sources_.at(departure.address); --source.departures == 0 && source.open.empty())
      sources_.erase(departure.address);
  }
}

}  // namespace muster::core
