#include "server/core/health/pings.hpp"

#include <xxhash.h>

#include <algorithm>
#include <bit>
#include <chrono>

#include "server/core/base/guesses.hpp"
#include "server/core/health/probe_targets.hpp"
#include "server/core/values/failure_facts.hpp"

namespace muster::core {
namespace {

constexpr Monotonic ping_period = std::chrono::seconds(3);
constexpr unsigned lost_pings_to_signal = 3, lost_pings_to_repeat = 8;

bool is_pinged(const Slot* slot) {
  return is_checked(slot->entry->record) && has_own_address(slot->entry->record);
}

}  // namespace

void Pings::written(Slot& slot) {
  const auto target = is_pinged(&slot) ? host_of(slot.entry->record) : std::nullopt;
  if (!target) return;
  const auto [host, is_new] = hosts_.try_emplace(target->address);
  if (is_new) turns_.emplace(time_.running() + ping_period, target->address);
  if (slot.port.was_reached() || !is_unchecked(slot.entry->record)) return;
  host->second.has_unreached = true;
  if (!suspects_.finds_dead_hosts()) return;
  ports_.learn_checked(slot, /*is_at_own_address=*/true);
}

void Pings::pass_time() {
  const Monotonic now = time_.running();
  while (!turns_.empty() && turns_.begin()->first <= now) {
    const std::string& address = turns_.begin()->second;
    const std::vector<Slot*> slots = catalog_.addresses().at(address);
    const auto pinged = std::ranges::find_if(slots, is_pinged);
    const bool is_own_turn = suspects_.finds_dead_hosts() && checks_.owns(XXH3_64bits(address.data(), address.size()));
    if (pinged == slots.end()) {
      hosts_.erase(address);
    } else if (!is_own_turn || !allowed_host(**pinged, settings_) || !applies(Guess::silent_ping)) {
      hosts_.at(address) = {};
      turns_.emplace(now + ping_period, address);
    } else if (!prober_.ping(address)) {
      return;
    }
    turns_.erase(turns_.begin());
  }
}

void Pings::note(const ProbeOutcome& outcome) {
  const std::string& address = outcome.target.address;
  Host& host = hosts_.at(address);
  const bool is_lost = outcome.result == ProbeResult::unknown;
  if (outcome.result) host.lost = is_lost ? host.lost + 1 : 0;
  const bool retries = is_lost && host.lost < lost_pings_to_signal;
  turns_.emplace(outcome.began + (retries ? Suspect::retry_period : ping_period), address);
  if (outcome.result && !is_lost && std::exchange(host.has_unreached, false))
    for (Slot* slot : catalog_.addresses().at(address))
      if (is_pinged(slot)) written(*slot);
  if (!is_lost) return;
  host.has_unreached = true;
  if (host.lost == 1) host.silent_since = outcome.began;
  // The host of an unchecked instance may return and die again between two pings. Only a repeated signal finds that.
  const bool repeats = host.lost >= lost_pings_to_repeat && std::has_single_bit(host.lost);
  if (host.lost != lost_pings_to_signal && !repeats) return;
  for (Slot* slot : catalog_.addresses().at(address))
    if (!repeats || is_unchecked(slot->entry->record))
      suspects_.signal_silence(*slot, repeats ? outcome.began : host.silent_since);
}

}  // namespace muster::core
