#include "client/cpp/src/balance/ejections.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <optional>

namespace muster::detail {
namespace {

constexpr std::uint32_t doublings_max = 30;

/// Failures in a row eject only if they are less likely than this at an endpoint that works.
constexpr double chance_max = 1e-5;

bool is_ejected(const Instance& instance, Time now) noexcept {
  return instance.ejected_until.load() > nanoseconds(now) && !instance.spared.load();
}

/// The nodes judge such an endpoint by its failures. So it returns soon, and for a whole row of calls.
bool is_guarded(const Instance& instance) noexcept {
  return instance.share && instance.share->guarded;
}

/// The candidates that work, with which a suspect is compared.
struct Witnesses {
  double calls = 0;
  double failures = 0;
  std::int64_t last_success = 0;
  bool are_half = false;  ///< At least half of all candidates.
};

/// An endpoint works unless it is ejected, or its last call has failed since `recently`.
Witnesses witnesses_of(std::span<Instance* const> listed, Time recently, Time now) noexcept {
  Witnesses witnesses;
  std::ptrdiff_t majority = 0;
  for (const Instance* instance : listed) {
    if (!instance->candidate[0] && !instance->candidate[1]) continue;
    const bool failed = instance->failures.load() > 0;
    const bool works = !is_ejected(*instance, now) && !(failed && instance->ended.load() > nanoseconds(recently));
    majority += works ? 1 : -1;
    if (!works || failed) continue;
    const Mean calls = instance->history.failures.get();
    witnesses.calls += calls.count;
    witnesses.failures += calls.count * calls.value * left_after(instance->history.failed_at.get(), now);
    witnesses.last_success = std::max(witnesses.last_success, instance->ended.load());
  }
  witnesses.are_half = majority >= 0;
  return witnesses;
}

/// The step, from 1 to `weight_unit`, of a weight that has grown since `begin`. Lowers `next` to the end of the step.
std::int64_t step_of(std::int64_t begin, std::chrono::nanoseconds length, Time now, std::int64_t& next) noexcept {
  const std::int64_t step = length.count() / weight_unit;
  const std::int64_t since = nanoseconds(now) - begin;
  if (begin == 0 || since < 0 || since >= step * weight_unit) return weight_unit;
  next = std::min(next, begin + (since / step + 1) * step);
  return since / step + 1;
}

}  // namespace

Ejections::Ejections(const BalancerSettings& settings, const Random& random) : settings_(settings), random_(random) {}

void Ejections::succeeded(Instance& instance, Time now) noexcept {
  if (instance.ejected_until.load(std::memory_order_relaxed) > nanoseconds(now)) return;
  instance.failures.store(0, std::memory_order_relaxed);
  instance.ejections.store(0, std::memory_order_relaxed);
  instance.ejected_until.store(0, std::memory_order_relaxed);
}

bool Ejections::failed(Instance& instance, Time now) noexcept {
  if (instance.ejected_until.load(std::memory_order_relaxed) > nanoseconds(now)) return false;
  const std::uint32_t failures = instance.failures.fetch_add(1, std::memory_order_relaxed) + 1;
  if (failures == 1) instance.failing_since.store(nanoseconds(now), std::memory_order_relaxed);
  if (failures < settings_.eject_after) return false;
  instance.suspect.store(true, std::memory_order_relaxed);
  return true;
}

void Ejections::judge(std::span<Instance* const> listed, Time now) noexcept {
  std::optional<Witnesses> witnesses;
  for (Instance* instance : listed) {
    if (!instance->suspect.load() || !instance->suspect.exchange(false)) continue;
    if (instance->ejected_until.load() > nanoseconds(now)) continue;
    if (!witnesses) witnesses = witnesses_of(listed, now - settings_.eject, now);
    const bool others_work = witnesses->are_half || witnesses->last_success > instance->failing_since.load();
    const double usual_rate = witnesses->failures / (witnesses->calls + 1);
    if (others_work && std::pow(usual_rate, instance->failures.load()) <= chance_max) eject(*instance, now);
  }
}

void Ejections::eject(Instance& instance, Time now) noexcept {
  const bool guarded = is_guarded(instance);
  const std::uint32_t ejections = guarded ? 0 : instance.ejections.load(std::memory_order_relaxed);
  const double doubled = std::ldexp(static_cast<double>(settings_.eject.count()), static_cast<int>(ejections));
  const double length = std::min(doubled, static_cast<double>(settings_.eject_max.count())) * random_.between(0.8, 1.2);
  const std::int64_t until = nanoseconds(now) + static_cast<std::int64_t>(length * 1e6);
  instance.ejected_until.store(until, std::memory_order_relaxed);
  instance.spared.store(false, std::memory_order_relaxed);
  instance.returns.store(until, std::memory_order_relaxed);
  instance.failures.store(guarded ? 0 : std::max(settings_.eject_after, 1U) - 1, std::memory_order_relaxed);
  instance.ejections.store(std::min(ejections + 1, doublings_max), std::memory_order_relaxed);
}

Ejections::Applied Ejections::apply(std::span<Instance* const> listed, Time now) noexcept {
  judge(listed, now);
  spare_all(listed, now);
  bool changed = false;
  std::int64_t next = nanoseconds(Time::max());
  for (Instance* instance : listed) {
    const std::int64_t until = instance->ejected_until.load(std::memory_order_relaxed);
    if (until > nanoseconds(now)) next = std::min(next, until);
    const bool ejected = is_ejected(*instance, now);
    const std::uint32_t weight = weight_of(*instance, now, next);
    if (ejected == instance->ejected.load() && weight == instance->weight.load()) continue;
    instance->ejected.store(ejected, std::memory_order_relaxed);
    instance->weight.store(weight, std::memory_order_relaxed);
    changed = true;
  }
  return {changed, Time(std::chrono::nanoseconds(next))};
}

void Ejections::spare_all(std::span<Instance* const> listed, Time now) const noexcept {
  std::array<bool, 2> in_use{};  // whether there is an instance for calls without TLS, and with it
  for (const Instance* instance : listed) {
    const bool fails = instance->failures.load() >= std::max(settings_.eject_after, 1U) &&
                       instance->ended.load() > nanoseconds(now - settings_.eject);
    if (fails || is_ejected(*instance, now)) continue;
    in_use = {in_use[0] || instance->candidate[0], in_use[1] || instance->candidate[1]};
  }
  if (in_use[0] && in_use[1]) return;
  for (Instance* instance : listed) {
    const auto [plain, secure] = instance->candidate;
    if (!(plain || secure) || (plain && in_use[0]) || (secure && in_use[1])) continue;
    instance->spared.store(true, std::memory_order_relaxed);
    instance->failures.store(0, std::memory_order_relaxed);
    instance->ejections.store(0, std::memory_order_relaxed);
    instance->returns.store(0, std::memory_order_relaxed);
    instance->ejected_until.store(nanoseconds(now + 2 * settings_.eject), std::memory_order_relaxed);
  }
}

std::uint32_t Ejections::weight_of(const Instance& instance, Time now, std::int64_t& next) const noexcept {
  // An endpoint that returns is not cold, so its first steps are larger.
  constexpr std::array<std::int64_t, weight_unit> tenths_after_return{1, 3, 5, 6, 7, 8, 8, 9, 9, 10};
  const std::int64_t step = step_of(instance.returns.load(), settings_.slow_start, now, next);
  const std::int64_t tenths = std::min(tenths_after_return[static_cast<std::size_t>(step - 1)],
                                       step_of(instance.joined.load(), settings_.warm_up, now, next));
  return limited_weight(instance.endpoint.weight) * static_cast<std::uint32_t>(tenths);
}

bool Ejections::is_avoided(const Instance& instance, Time now) const noexcept {
  return instance.ejections.load() > 0 && instance.ejected_until.load() > nanoseconds(now - settings_.eject);
}

bool Ejections::prolong(Instance& instance, Time now) noexcept {
  // The ejection may have ended during the check. A call that succeeded since then counts more than the check.
  if (instance.ejections.load(std::memory_order_relaxed) == 0 || is_guarded(instance)) return false;
  eject(instance, now);
  return true;
}

}  // namespace muster::detail
