#include "client/cpp/src/balance/pool.hpp"

#include <algorithm>
#include <array>

#include "client/cpp/src/balance/adaptive.hpp"

namespace muster::detail {
namespace {

/// How often a draw by weight may hit the first instance, before the second one is drawn without weights.
constexpr int second_draws_max = 8;

/// Of a suspect with other instances.
constexpr int comparisons = 8;

/// The choice of `adaptive` or `fastest` keeps its calls until it is twice as busy as others.
constexpr float twice_as_busy = 2;

}  // namespace

bool Pool::accepts(const Endpoint& endpoint) const noexcept {
  return serves(endpoint, secure_) && (zone_.empty() || endpoint.zone == zone_);
}

bool Pool::has_other_than(std::span<const std::string> ids) const noexcept {
  const Table& table = *this->table();
  const std::uint32_t size = table.usable_size.load(std::memory_order_acquire);
  for (std::uint32_t at = 0; at < size; ++at) {
    Instance& instance = *table.usable[at].load(std::memory_order_acquire);
    if (!instance.activity.begin()) continue;  // only a call in flight may read the endpoint
    const bool is_other = std::ranges::find(ids, instance.endpoint.id) == ids.end();
    instance.activity.end();
    if (is_other) return true;
  }
  return false;
}

void Pool::reserve(std::size_t size) {
  if (!tables_.empty() && tables_.back()->all.size() >= size) return;
  // The capacity doubles, so that all tables together are at most twice as large as the last one.
  std::size_t capacity = 16;
  while (capacity < size) capacity *= 2;
  tables_.push_back(std::make_unique<Table>(static_cast<std::uint32_t>(capacity)));
}

void Pool::fill(std::span<Instance* const> listed, bool list_changed, const Random& random) noexcept {
  const std::array<RoundRobin*, 2> turns{&round_robin_, &first_in_line_};
  const std::array<const std::string*, 2> next{id_of_next_turn(round_robin_), id_of_next_turn(first_in_line_)};
  const bool was_empty = table() == nullptr || empty();
  Table& table = *tables_.back();
  if (list_changed) owners_.begin_change();
  std::uint32_t usable = 0;
  std::uint32_t all = 0;
  for (Instance* instance : listed) {
    if (!instance->candidate[secure_ ? 1 : 0] || !accepts(instance->endpoint)) continue;
    table.all[all++].store(instance, std::memory_order_release);
    if (!instance->ejected.load(std::memory_order_relaxed))
      table.usable[usable++].store(instance, std::memory_order_release);
  }
  if (usable == 0) {  // all of them are ejected, so all are used
    for (; usable < all; ++usable) table.usable[usable].store(table.all[usable].load());
  }
  std::uint32_t greatest = 0;
  double total = 0;
  for (std::uint32_t at = 0; at < usable; ++at) {
    const std::uint32_t weight = table.usable[at].load()->weight.load(std::memory_order_relaxed);
    table.weights[at].store(weight, std::memory_order_relaxed);
    greatest = std::max(greatest, weight);
    total += weight;
  }
  table.mean_weight.store(total / std::max(usable, 1U), std::memory_order_relaxed);
  table.by_weight.fill(usable, [&](std::uint32_t at) { return table.weights[at].load(std::memory_order_relaxed); });
  table.greatest_weight.store(greatest, std::memory_order_release);
  table.all_size.store(all, std::memory_order_release);
  table.usable_size.store(usable, std::memory_order_release);
  table_.store(&table, std::memory_order_release);
  if (list_changed) owners_.end_change();

  for (std::size_t i = 0; i < turns.size(); ++i) {
    if (was_empty && usable > 0) turns[i]->begin(usable, greatest / weight_unit, random.between(0, 1));
    if (next[i] == nullptr) continue;
    std::uint32_t at = 0;
    while (at < usable && table.usable[at].load()->endpoint.id < *next[i]) ++at;
    turns[i]->move_to(at);
  }
}

const std::string* Pool::id_of_next_turn(const RoundRobin& turns) const noexcept {
  const Table* table = this->table();
  const std::uint32_t next = turns.next();
  if (table == nullptr || next >= table->usable_size.load(std::memory_order_relaxed)) return nullptr;
  return &table->usable[next].load(std::memory_order_relaxed)->endpoint.id;
}

Instance* Pool::pick(const CallOptions& options, std::uint32_t& attempt, bool takes_turn, const Random& random,
                     const Evidence& evidence) noexcept {
  const Table& table = *this->table();
  const std::uint32_t size = table.usable_size.load(std::memory_order_acquire);
  if (size == 0) return nullptr;
  const auto at = [&table](std::uint32_t position) { return table.usable[position].load(std::memory_order_acquire); };
  if (attempt > other_slots) {
    const std::uint32_t position = attempt - other_slots - 1;
    return position < size ? at(position) : nullptr;
  }
  const auto by_weight = [&] { return at(table.by_weight.pick(size, random.bits())); };
  const auto in_turn = [&](RoundRobin& turns) {
    return at(turns.pick(size, table.greatest_weight.load(std::memory_order_acquire), [&](std::uint32_t position) {
      return table.weights[position].load(std::memory_order_relaxed);
    }));
  };
  const auto less_busy = [&](auto count_of) {
    Instance* first = by_weight();
    Instance* second = second_to(first, random);
    const bool moves = may_move(*first, *second) && is_busier(*first, count_of(*first), *second, count_of(*second), 1);
    return moves ? second : first;
  };
  switch (options.policy.value_or(Policy::automatic)) {
    case Policy::automatic:
      return unless_harmful(takes_turn ? in_turn(first_in_line_) : by_weight(), random, evidence);
    case Policy::least_active:
      return less_busy([](const Instance& one) { return one.calls().count; });
    case Policy::least_connections:
      return less_busy([](const Instance& one) { return one.connections.load(std::memory_order_relaxed); });
    case Policy::fastest: {
      Instance* first = by_weight();
      Instance* second = second_to(first, random);
      const bool slower = may_move(*first, *second) && evidence.difference(*first, *second) > 0;
      return first_or_better(slower ? second : first, random, evidence);
    }
    case Policy::adaptive:
      return first_or_better(pick_by_points(size, at, random), random, evidence);
    case Policy::random:
      return by_weight();
    case Policy::round_robin:
      return in_turn(round_robin_);
    case Policy::hash:
      return at((hash_of_key(options.key) + attempt) % size);
    case Policy::consistent_hash:
      return pick_owner(options.key, attempt);
  }
  return nullptr;
}

Instance* Pool::second_to(Instance* first, const Random& random) const noexcept {
  const Table& table = *this->table();
  const std::uint32_t size = table.usable_size.load(std::memory_order_acquire);
  if (size < 2) return size == 0 ? first : table.usable[0].load(std::memory_order_acquire);
  std::uint32_t position = 0;
  for (int draw = 0; draw < second_draws_max; ++draw) {
    position = table.by_weight.pick(size, random.bits());
    Instance* second = table.usable[position].load(std::memory_order_acquire);
    if (second != first) return second;
  }
  const std::uint32_t other = random.below(size - 1);
  return table.usable[other < position ? other : other + 1].load(std::memory_order_acquire);
}

Instance* Pool::unless_harmful(Instance* first, const Random& random, const Evidence& evidence) const noexcept {
  first->history.add_turn(first->calls().waiting);
  if (!evidence.is_suspect(*first)) return first;
  const double tolerated = -std::log1p(-random.between(0, 1));
  for (int draw = 0; draw < comparisons; ++draw) {
    Instance* second = second_to(first, random);
    if (may_move(*first, *second) && evidence.harm(*first, *second) > tolerated) return second;
  }
  return first;
}

Instance* Pool::first_or_better(Instance* first, const Random& random, const Evidence& evidence) const noexcept {
  Instance* second = second_to(first, random);
  if (!may_move(*first, *second)) return first;
  const float cost = std::exp(evidence.difference(*first, *second)) / twice_as_busy;
  return is_busier(*first, first->calls().waiting, *second, second->calls().waiting, cost) ? second : first;
}

Instance* Pool::pick_owner(std::string_view key, std::uint32_t& attempt) noexcept {
  const std::uint32_t slot = slot_of(key);
  const Table& now = *table();
  // If all instances are ejected, all are used.
  const bool all_used = now.usable_size.load(std::memory_order_acquire) == now.all_size.load(std::memory_order_acquire);
  for (; attempt <= other_slots; ++attempt) {
    Instance* instance = owner(attempt == 0 ? slot : other_slot(slot, attempt));
    // There is no instance if the list has just grown, and the position is that of another list.
    if (instance != nullptr && (all_used || !instance->ejected.load(std::memory_order_relaxed))) return instance;
  }
  return table()->usable[0].load(std::memory_order_acquire);
}

Instance* Pool::owner(std::uint32_t slot) noexcept {
  const std::uint32_t position = owners_.of(slot, [this](std::uint32_t of_slot) {
    const Table& table = *this->table();
    const std::uint32_t size = table.all_size.load(std::memory_order_acquire);
    Owner owner(of_slot);
    for (std::uint32_t at = 0; at < size; ++at) {
      const Instance& instance = *table.all[at].load(std::memory_order_acquire);
      owner.compare(at, instance.hash.load(std::memory_order_relaxed),
                    instance.hash_weight.load(std::memory_order_relaxed));
    }
    return owner.position();
  });
  return table()->all[position].load(std::memory_order_acquire);
}

}  // namespace muster::detail
