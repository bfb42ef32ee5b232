#include "tests/sim/cluster/callers/door.hpp"

#include <map>

#include "server/core/cluster/send_away.hpp"

namespace muster::sim::callers {

using core::SendAway;

struct Door::State {
  struct Kept {
    SendAway::Stay stay;
    core::Monotonic opened{0};
  };
  SendAway rule;
  std::map<std::uint64_t, SendAway::Reader> readers;
  std::map<std::uint64_t, Kept> kept;
};

void Door::set(bool isolated, std::size_t peers, std::size_t silent) {
  state_->rule.set({.isolated = isolated, .peers = peers, .silent = silent});
}

bool Door::fails_renewal(const std::string& address, core::Monotonic now) {
  return state_->rule.fails_renewal(SendAway::client({address}), now);
}

bool Door::fails_roamer(const std::string& address, core::Monotonic period, core::Monotonic now) {
  return state_->rule.fails_roamer(SendAway::client({address}), period, /*content=*/0, now);
}

bool Door::fails_read(const std::string& address, std::uint64_t connection, core::Monotonic now) {
  return state_->rule.fails_read(SendAway::client({address}), state_->readers[connection], /*has_list=*/true, now);
}

bool Door::closes(const std::string& address, std::uint64_t connection, core::Monotonic now) {
  const SendAway::Client client = SendAway::client({address});
  const auto [place, opens] = state_->kept.try_emplace(connection);
  State::Kept& kept = place->second;
  if (opens) kept = {state_->rule.stay_of_connection(client, now), now};
  return !opens && state_->rule.closes_connection(client, kept.stay, now - kept.opened, now);
}

Door::Door() : state_(std::make_unique<State>()) {}
Door::~Door() = default;

}  // namespace muster::sim::callers
