#include "server/core/health/roll_calls.hpp"

#include <algorithm>
#include <utility>

namespace muster::core {
namespace {

constexpr std::size_t sample_max = 32;
/// One lost packet must not fail the roll call of a service with two instances.
constexpr unsigned attempts_max = 3;
/// The time between two roll calls of a service. It is the shorter one if a further instance has fallen silent.
constexpr Monotonic roll_period_min{1'000'000}, roll_period{5'000'000};

}  // namespace

bool counts_in_roll_call(const Slot& slot) {
  return slot.would_be_up() && slot.entry->standing.rank == Rank::own && !slot.port.was_found_dead() &&
         !slot.lease_is_succeeded;
}

bool RollCalls::are_few(std::size_t failing, std::size_t all) const {
  return failing * 2 <= all && !settings_.self_preservation.is_below_floor(failing, all);
}

/// Whether the instance counts, and is not among the silent. `slot` may be null.
bool RollCalls::is_other(const Slot* slot) const {
  if (slot == nullptr || !counts_in_roll_call(*slot)) return false;
  if (!slot->port.is_suspected()) return true;
  return !slot->port.is_on_silent_host() && ports_.look_at(*slot)->failures == 0;
}

RollCalls::Status RollCalls::review(const Service& service, std::size_t silent, Monotonic wanted_since) {
  Roll& roll = rolls_[*service.name];
  const Monotonic now = time_.running(), age = now - roll.status.began;
  roll.reviewed = now;
  if (!are_few(silent, service.up() + service.presumed_dead)) {  // no probe can change that
    roll = {.reviewed = now};
    return roll.status;
  }
  const Result before = std::exchange(roll.status.result, advance(service, roll, silent));
  const bool is_pending = roll.status.result == Result::pending;
  // After a deployment, the sample may have left, and its successors may be well.
  const bool is_outdated =
      roll.status.result == Result::failed && before != Result::failed && roll.revision != service.revision;
  const bool is_wanted =
      roll.status.began < wanted_since && age >= roll_period_min && (!is_pending || roll.is_repetition);
  if (is_outdated || is_wanted || (age >= roll_period && !is_pending)) {
    roll.is_repetition = roll.status.result == Result::passed && !is_wanted;
    draw_sample(service, roll);
    roll.status = {advance(service, roll, silent), now};
  }
  return roll.status;
}

/// The same instances are drawn each time, so that the result does not vary by chance.
void RollCalls::draw_sample(const Service& service, Roll& roll) {
  std::vector<Slot*> others = catalog_.live_slots_of(service);
  std::erase_if(others, [this](const Slot* slot) { return !is_other(slot); });
  const std::size_t size = std::min(others.size(), sample_max);
  std::ranges::nth_element(others, others.begin() + static_cast<std::ptrdiff_t>(size), {}, &Slot::key_hash);
  roll.number = ++last_number_;
  roll.has_probed = false;
  roll.revision = service.revision;
  roll.others = others.size();
  roll.sample.clear();
  for (std::size_t place = 0; place < size; ++place)
    roll.sample.push_back(
        {others[place]->key_hash, ports_.allowed_target(*others[place]) ? Response::not_called : Response::none});
}

/// Calls as many further instances as must accept for the roll call to pass, and returns the result so far.
RollCalls::Result RollCalls::advance(const Service& service, Roll& roll, std::size_t silent) {
  std::size_t present = 0, accepted = 0, pending = 0, first_attempts = 0;
  std::vector<std::size_t> not_called;
  for (std::size_t place = 0; place < roll.sample.size(); ++place) {
    const Called& called = roll.sample[place];
    if (!is_other(catalog_.find_live(called.key_hash))) continue;
    ++present;
    if (called.response == Response::not_called) not_called.push_back(place);
    if (called.response == Response::accepted) ++accepted;
    if (called.response == Response::pending) ++pending, first_attempts += called.attempts == 0 ? 1 : 0;
  }
  const auto is_enough = [&](std::size_t accepting) {
    const auto in_service = [&](std::size_t in_sample) { return in_sample * roll.others / roll.sample.size(); };
    return accepting > 0 && are_few(silent + in_service(present - accepting), silent + in_service(present));
  };
  if (is_enough(accepted)) return Result::passed;
  if (!is_enough(accepted + pending + not_called.size())) return Result::failed;
  for (const std::size_t place : not_called) {
    if (is_enough(accepted + first_attempts++)) break;
    roll.sample[place].response = Response::pending;
    queue_of(roll).push_back({*service.name, roll.number, place});
  }
  return Result::pending;
}

void RollCalls::forget_unused(Monotonic since) {
  std::erase_if(rolls_, [since](const auto& item) { return item.second.reviewed < since; });
}

/// Null if that roll call is over.
RollCalls::Called* RollCalls::find(const Call& call) {
  const auto roll = rolls_.find(call.service);
  return roll != rolls_.end() && roll->second.number == call.roll ? &roll->second.sample[call.place] : nullptr;
}

void RollCalls::begin_probes() {
  begin_probes(waiting_, Probes::Urgency::overdue_lease);
  begin_probes(repeating_, Probes::Urgency::first_contact);
}

void RollCalls::begin_probes(std::deque<Call>& waiting, Probes::Urgency urgency) {
  for (; !waiting.empty(); waiting.pop_front()) {
    Called* called = find(waiting.front());
    if (called == nullptr) continue;
    if (!probes_.may_begin(urgency)) return;
    const Slot* slot = catalog_.find_live(called->key_hash);
    auto target = slot != nullptr ? ports_.allowed_target(*slot) : std::nullopt;
    if (!target) {
      called->response = Response::none;
      continue;
    }
    if (Roll& roll = rolls_.at(waiting.front().service); !std::exchange(roll.has_probed, true))
      roll.status.began = time_.running();
    const std::uint64_t id = probes_.next_id();
    probes_.begin({id, std::move(*target), 1, /*is_for_host=*/true});
    running_.emplace(id, std::move(waiting.front()));
  }
}

void RollCalls::receive(const Probed& probed) {
  auto node = running_.extract(probed.id);
  Called* called = node ? find(node.mapped()) : nullptr;
  if (called == nullptr) return;
  if (probed.result == ProbeResult::connected)
    called->response = Response::accepted;
  else if (time_.behind() || ++called->attempts < attempts_max)
    queue_of(rolls_.at(node.mapped().service)).push_back(node.mapped());
  else
    called->response = Response::none;
}

}  // namespace muster::core
