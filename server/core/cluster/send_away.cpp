#include "server/core/cluster/send_away.hpp"

#include <algorithm>
#include <functional>
#include <utility>

#include "server/core/base/guesses.hpp"

namespace muster::core {
namespace {

constexpr std::uint32_t stay_max = 1 << 20;  ///< only against an overflow
constexpr Monotonic client_sweep_period{std::chrono::minutes(1)};
/// A roamer is served at this urgency. A request adds 1, and an immediate retry 3. A client that knows three nodes
/// comes six times in a row once in 729 periods.
constexpr std::uint32_t urgency_served = 6, urgency_of_retry = 3;

SendAway::Stay stay_after(SendAway::Stay last) {
  return {.length = std::clamp(last.length * SendAway::stay_growth, SendAway::first_stay, stay_max)};
}

}  // namespace

SendAway::Client SendAway::client(std::initializer_list<std::string_view> names) {
  constexpr std::uint64_t odd_multiplier = 0x9e3779b97f4a7c15;
  std::uint64_t hash = 0;
  for (const std::string_view name : names) hash = hash * odd_multiplier + std::hash<std::string_view>{}(name);
  return Client{hash};
}

void SendAway::set(const Situation& situation) {
  if (isolated_ && !situation.isolated) clients_ = decltype(clients_)();
  isolated_ = situation.isolated;
  // Each of the silent peers reaches the other silent ones at best.
  active_ = isolated_ && !situation.behind && situation.silent > 1 && 2 * (situation.silent - 1) >= situation.peers &&
            applies(Guess::send_away);
}

void SendAway::set_bytes_max(std::size_t bytes) {
  constexpr std::size_t client_bytes = sizeof(Known) + 40;
  clients_max_ = std::min(clients_max, bytes / client_bytes);
}

SendAway::Known* SendAway::remember(Client client, Monotonic now) {
  if (clients_.size() >= clients_max_ && now >= next_sweep_) {
    next_sweep_ = now + client_sweep_period;
    std::erase_if(clients_, [now](const auto& item) { return now - item.second.seen >= client_memory; });
  }
  if (clients_.size() >= clients_max_ && !clients_.contains(client)) return nullptr;
  Known& known = clients_[client];
  known.seen = now;
  return &known;
}

/// Counts a request against `stay`. If that is used up, prepares `known` for the retry and the return of the client.
bool SendAway::fails_after(Stay& stay, Known& known, Monotonic now) {
  if (stay.used++ < stay.length) return false;
  known.retries = now - known.failed > retry_time ? 1 : known.retries + 1;
  known.failed = now;
  known.stay = stay_after(stay);
  ++sent_away_;
  return true;
}

bool SendAway::fails_renewal(Client client, Monotonic now) {
  Known* const known = active_ ? remember(client, now) : nullptr;
  return known && (std::exchange(known->retries, 0) > 0 || fails_after(known->stay, *known, now));
}

bool SendAway::fails_read(Client client, Reader& reader, bool has_list, Monotonic now) {
  Known* const known = active_ ? remember(client, now) : nullptr;
  if (!known) return note_read(reader), false;
  if (std::exchange(reader.has_read, true)) return fails_after(reader.stay, *known, now);
  if (known->retries > 0 && now - known->failed <= retry_time) return --known->retries, true;
  // Readers that open a connection for each request count as one.
  if (has_list && fails_after(known->stay, *known, now)) return true;
  reader.stay = {.length = known->stay.length, .used = 1};
  return false;
}

/// Whether a roamer has shown that no other node serves it. `away` is the time since its last request.
bool SendAway::is_urgent(Known& known, Monotonic away, Monotonic period) {
  if (away > period * 3 / 2) {
    known.stay = {};
    known.urgency = 0;
  }
  if (known.stay.used++ < known.stay.length) return true;
  known.urgency += known.urgency > 0 && away < period / 2 ? urgency_of_retry : 1;
  if (known.urgency < urgency_served) return false;
  known.urgency = 0;
  known.stay = stay_after(known.stay);
  return true;
}

bool SendAway::fails_roamer(Client client, Monotonic period, std::optional<std::uint64_t> content, Monotonic now) {
  if (!active_) return false;
  const auto found = clients_.find(client);
  const bool is_new = found == clients_.end();
  const Monotonic away = is_new ? Monotonic::max() : now - found->second.seen;
  Known* const known = remember(client, now);
  if (!known) return false;
  if (is_new) known->served = now;
  if (is_urgent(*known, away, period) || known->content != content || now - known->served >= roamer_wait_max) {
    known->content = content;
    known->is_failing = false;
    known->served = now;
    return false;
  }
  if (!std::exchange(known->is_failing, true)) ++sent_away_;
  return true;
}

SendAway::Stay SendAway::stay_of_connection(Client client, Monotonic now) const {
  const auto found = clients_.find(client);
  return found != clients_.end() && now - found->second.failed <= reconnect_time ? found->second.stay : Stay{};
}

bool SendAway::closes_connection(Client client, Stay stay, Monotonic age, Monotonic now) {
  Known* const known = active_ && age >= std::chrono::seconds(stay.length) ? remember(client, now) : nullptr;
  if (!known) return false;
  // Another client at this address must not shorten the stay of one that has yet to come back.
  const std::uint32_t promised = stay_of_connection(client, now).length;
  known->stay = {.length = std::max(promised, stay_after(stay).length)};
  known->failed = now;
  ++sent_away_;
  return true;
}

}  // namespace muster::core
