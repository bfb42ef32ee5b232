#include "tests/sim/cluster/callers/door.hpp"

namespace muster::sim::callers {

using core::SendAway;

void Door::set(bool isolated, std::size_t peers, std::size_t silent) {
  rule_.set({.isolated = isolated, .peers = peers, .silent = silent});
}

bool Door::fails_renewal(const std::string& address, core::Monotonic now) {
  return rule_.fails_renewal(SendAway::client({address}), now);
}

bool Door::fails_roamer(const std::string& address, core::Monotonic period, core::Monotonic now) {
  return rule_.fails_roamer(SendAway::client({address}), period, /*content=*/0, now);
}

bool Door::fails_read(const std::string& address, std::uint64_t connection, core::Monotonic now) {
  return rule_.fails_read(SendAway::client({address}), readers_[connection], /*has_list=*/true, now);
}

bool Door::closes(const std::string& address, std::uint64_t connection, core::Monotonic now) {
  const SendAway::Client client = SendAway::client({address});
  const auto [place, opens] = kept_.try_emplace(connection);
  Kept& kept = place->second;
  if (opens) kept = {rule_.stay_of_connection(client, now), now};
  return !opens && rule_.closes_connection(client, kept.stay, now - kept.opened, now);
}

}  // namespace muster::sim::callers
