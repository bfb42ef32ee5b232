#include "server/core/health/census.hpp"

#include <algorithm>
#include <chrono>

#include "server/core/base/guesses.hpp"
#include "server/core/base/rules.hpp"
#include "server/core/values/checked_record.hpp"

namespace muster::core {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t sample_size = 16;
/// A sampled instance gets this many tries. In a service of two, one lost packet would otherwise decide the result.
constexpr unsigned sample_timeouts_max = 3;
/// The time between two samples of a service. It is the shorter one if a further instance has failed.
constexpr Monotonic sample_period_min = 1s, sample_period = 5s;
constexpr std::size_t firewalled_services_min = 3;
/// An instance that lives has responded to a new probe or check by then, and all nodes know it.
constexpr Monotonic time_to_probe_again = 1500ms;

bool is_hidden_for_lateness(const Examined& instance) {
  const Slot& slot = *instance.slot;
  return slot.entry->presumed_dead() &&
         (slot.evidence != Evidence::host_silent || instance.seen.monitor == Monitor::none);
}

bool awaits_first_result(const Examined& instance) {
  const Slot& slot = *instance.slot;
  if (slot.lease_state() != LeaseState::late || instance.seen.port != Port::unknown) return false;
  return instance.seen.monitor != Monitor::lease || (slot.port.was_reached() && !instance.probes.is_failing);
}

}  // namespace

bool Census::is_below_floor(std::size_t failing, std::size_t all) const {
  return (all - failing) * 100 < all * rules_.floor_percent && are_many(failing);
}

bool Census::can_hide_early(const Count& count) const {
  return 2 * count.unresponsive <= count.all && !is_below_floor(count.unresponsive, count.all) &&
         rules_.floor_percent < 100;
}

/// Whether a refusal waits for the sample, in a service of this size.
bool Census::needs_majority(const Examined& instance, std::size_t size) const {
  if (!rules_.enabled || !instance.probes.is_refused) return false;
  if (instance.probes.is_only_refused && !has_probed_all_) return true;
  const Scope* leases = instance.slot->scopes.service;
  return leases != nullptr && std::min(size, leases->addresses.all()) >= rules_.instances_min;
}

bool Census::has_others_serving(const Service& service, std::size_t beside) const {
  return catalog_.serving(service) > beside;
}

Monotonic Census::failing_open_max() const {
  return rules_.enabled ? rules_.preserve_max_infrastructure : 0s;
}

Census::Count Census::count(std::span<const Examined> instances, std::size_t listed) const {
  Count out{.all = listed};
  for (const Examined& instance : instances) {
    const Slot& slot = *instance.slot;
    if (instance.seen.monitor == Monitor::lease && instance.seen.condition == Condition::failed &&
        time_.wall_ms() / 1000 <= slot.lateness.since_s() + instance.interval / 1s)
      ++out.crashed;
    if (!slot.would_be_up() || is_doubted_reserve_in_use(*slot.entry)) continue;
    if (instance.seen.was_found_dead || slot.lease_is_succeeded) {
      --out.all;
      continue;
    }
    if (instance.probes.is_failing) ++out.unresponsive;
    if (instance.probes.is_failing && instance.probes.is_unchecked && !instance.is_overdue) ++out.undecided;
    if (instance.is_overdue && !slot.port_speaks_for_it())
      ++(awaits_first_result(instance) ? out.undecided : out.overdue);
  }
  return out;
}

void Census::count_registry(std::span<const std::vector<Examined>> services) {
  last_review_ = std::exchange(this_review_, time_.running());
  std::erase_if(samples_, [this](const auto& item) { return item.second.used < last_review_; });
  registry_ = {.all = catalog_.up() + catalog_.presumed_dead()};
  std::size_t failing_services = 0;
  for (const std::vector<Examined>& instances : services) {
    const Count part = count(instances, registry_.all);
    registry_ = {part.all, registry_.overdue + part.overdue, registry_.undecided + part.undecided,
                 registry_.unresponsive + part.unresponsive, registry_.crashed + part.crashed};
    if (part.unresponsive + part.crashed > 0) ++failing_services;
  }
  if (is_below_floor(registry_.overdue, registry_.all))
    registry_shortage_ = {this_review_, static_cast<std::uint32_t>(registry_.overdue)};
  // A firewall may refuse instances one by one, so the latest crashes count too.
  const std::size_t all = registry_.all + registry_.crashed;
  is_registry_firewalled_ = rules_.enabled && failing_services >= firewalled_services_min &&
                            all >= rules_.instances_min && are_most(registry_.unresponsive + registry_.crashed, all);
}

Census::OfService Census::count_service(std::span<const Examined> instances) {
  Service& service = *instances.front().slot->service;
  // A reserve that may not work is no reason to hide the others.
  const std::size_t doubted_reserves = service.standings ? service.standings->doubted_reserves_in_use() : 0;
  OfService out{count(instances, service.up() + service.presumed_dead - doubted_reserves)};
  const Count& now = out.count;

  const Shortage before = service.shortage;
  const bool none_serves = now.overdue == now.all && std::ranges::any_of(instances, &Examined::is_overdue);
  const bool is_short = none_serves || is_below_floor(now.overdue, now.all);
  const bool awaits_probes = before.none_served && this_review_ - before.at <= time_to_probe_again;
  if (none_serves || (is_short && !awaits_probes))
    service.shortage = {this_review_, static_cast<std::uint32_t>(now.overdue), none_serves};
  out.has_improved = before.at == last_review_ && (!is_short || (before.none_served && !none_serves));
  out.is_short = is_short || registry_shortage_.at == this_review_;
  // One late renewal must not bring back the dead. But until its probe has a result, nobody else is presumed dead.
  const std::size_t at_most = now.overdue + now.undecided;
  out.may_be_short = at_most == now.all || is_below_floor(at_most, now.all) ||
                     is_below_floor(registry_.overdue + registry_.undecided, registry_.all);

  std::optional<Monotonic> wanted_since;
  for (const Examined& instance : instances) {
    if (can_hide_early(registry_) && !instance.seen.was_found_dead)
      wanted_since = std::max(wanted_since, instance.probes.needs_sample_since);
    // A crash should not wait for the next sample if the last one is that recent.
    if (needs_majority(instance, now.all))
      wanted_since = std::max(wanted_since, std::optional(instance.probes.first_failure - sample_period_min));
  }
  if (wanted_since) take_sample(service, *wanted_since, out);
  return out;
}

/// How a present or recent shortage makes a service fail open.
FailOpen Census::fail_open_after(const Shortage& shortage, const Count& now, Monotonic interval) const {
  const Monotonic ago = this_review_ - shortage.at;
  if (ago <= time_to_probe_again) return shortage.none_served ? FailOpen::none_serves : FailOpen::too_many_fail;
  return now.overdue < shortage.failing && ago <= 2 * interval ? FailOpen::too_many_fail : FailOpen::no;
}

Surroundings Census::surroundings(const Examined& instance, const OfService& service) const {
  const Slot& slot = *instance.slot;
  FailOpen fail_open = std::max(fail_open_after(slot.service->shortage, service.count, instance.interval),
                                fail_open_after(registry_shortage_, registry_, instance.interval));
  if (service.may_be_short && !is_hidden_for_lateness(instance))
    fail_open = std::max(fail_open, FailOpen::too_many_fail);
  // A reserve that works makes it needless to fail open.
  const auto& standings = slot.service->standings;
  if (standings && standings->has_sound_reserve_in_use() && slot.entry->standing.rank == Rank::own)
    fail_open = FailOpen::no;

  Surroundings out{rules_.floor_percent == 100 ? FailOpen::always : fail_open, service.majority, service.is_short};
  if (!instance.probes.is_refused) {
    const bool is_too_much =
        !can_hide_early(registry_) || is_below_floor(service.count.unresponsive, service.count.all);
    if (is_too_much || instance.seen.was_found_dead) out.majority = Majority::fails;
    return out;
  }
  const std::size_t size = service.count.all - std::min(service.count.all, service.left_out);
  const bool waits = needs_majority(instance, size) && service.majority != Majority::responds;
  out.may_be_firewalled =
      (is_registry_firewalled_ || waits) && applies(Rule::many_refusals_wait) && applies(Guess::many_refusals);
  return out;
}

// --- samples

bool Census::may_be_sampled(const Slot* slot) const {
  return slot != nullptr && slot->entry->visible == Status::up && !slot->lease_is_succeeded &&
         !slot->findings.was_found_dead() && !suspects_.status(*slot).is_failing;
}

void Census::take_sample(const Service& service, Monotonic wanted_since, OfService& out) {
  if (2 * out.count.unresponsive > out.count.all) {  // no probe can change that
    out.majority = Majority::fails;
    return;
  }
  Sample& sample = samples_[*service.name];
  sample.used = this_review_;
  out.majority = evaluate(sample, out.count);
  const Monotonic age = this_review_ - sample.began;
  // After a deployment, the sample may have left, and its successors may be well. After a start, there was none.
  const bool is_outdated =
      out.majority == Majority::fails && (sample.revision != service.revision || sample.members.empty());
  const bool is_wanted = (sample.began <= wanted_since || is_outdated) && age >= sample_period_min;
  const bool is_pending = out.majority == Majority::unknown;
  if (is_wanted ? !is_pending || sample.is_repetition : !is_pending && age >= sample_period) {
    sample.is_repetition = !is_wanted && out.majority == Majority::responds;
    draw(service, sample);
    out.majority = evaluate(sample, out.count);
  }
  out.sampled = sample.began;
  out.left_out = sample.left_out;
}

/// The same instances are drawn each time, so that the result does not vary by chance.
void Census::draw(const Service& service, Sample& sample) {
  std::vector<Slot*> others = catalog_.live_slots_of(service);
  std::erase_if(others,
                [this](const Slot* slot) { return !may_be_sampled(slot) || is_doubted_reserve_in_use(*slot->entry); });
  sample.left_out = std::erase_if(others, [this](const Slot* slot) {
    return slot->entry->standing.rank != Rank::own || !ports_.is_promising(*slot);
  });
  const auto end = others.begin() + static_cast<std::ptrdiff_t>(std::min(others.size(), sample_size));
  std::ranges::partial_sort(others, end, {}, &Slot::key_hash);
  sample.members.clear();
  for (auto next = others.begin(); next != end; ++next) sample.members.push_back({(*next)->key_hash});
  sample.began = this_review_;
  sample.revision = service.revision;
}

/// The sample stands for all instances that are not known to fail. Requests as many probes as must still succeed.
Majority Census::evaluate(const Sample& sample, const Count& count) {
  std::size_t present = 0, accepted = 0, hoped_for = 0;
  std::vector<std::pair<Slot*, bool>> pending;  // with whether it is the first try
  for (const Member& member : sample.members) {
    Slot* slot = catalog_.find_live(member.key_hash);
    if (!may_be_sampled(slot)) continue;
    ++present;
    if (member.response == Response::accepted) ++accepted;
    if (member.response == Response::pending) pending.emplace_back(slot, member.timeouts == 0);
  }
  const std::size_t others = count.all - std::min(count.all, count.unresponsive + sample.left_out);
  const auto is_half = [&](std::size_t accepting) {
    return accepting > 0 && others > 0 && 2 * accepting * others >= present * (others + count.unresponsive);
  };
  if (is_half(accepted)) return Majority::responds;
  std::size_t possible = accepted + pending.size();
  for (const auto& [slot, is_first_try] : pending) {
    if (!is_half(possible) || is_half(accepted + hoped_for)) break;
    if (!prober_.request(*slot, sample.is_repetition ? Urgency::follow_up : Urgency::silence))
      --possible;
    else if (is_first_try)
      ++hoped_for;
  }
  return is_half(possible) ? Majority::unknown : Majority::fails;
}

void Census::note(const ProbeOutcome& outcome) {
  const auto sample = samples_.find(*outcome.slot->service->name);
  if (sample == samples_.end()) return;
  const auto member = std::ranges::find(sample->second.members, outcome.slot->key_hash, &Member::key_hash);
  if (member == sample->second.members.end() || member->response != Response::pending) return;
  if (outcome.result == ProbeResult::connected)
    member->response = Response::accepted;
  else if (outcome.result != ProbeResult::unknown || ++member->timeouts == sample_timeouts_max)
    member->response = Response::none;
}

}  // namespace muster::core
