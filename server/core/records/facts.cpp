#include "server/core/records/facts.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <ranges>

#include "server/core/encoding/splits.hpp"

namespace muster::core {

bool Facts::put(const PutFact& command) {
  Fact fact = fact_named_by(command.key);
  const std::optional<Fact> before = find(command.key);
  if (!before && !make_room(fact.kind)) return false;
  Slot& slot = records_.slot(command.key);
  fact.value = command.value;
  fact.by = records_.by();
  fact.version = records_.next_version(slot.entry->record);
  fact.at_ms = command.at_ms.value_or(time_of(fact.version));
  // A request that counts as made earlier must not weaken the one before it.
  if (before && fact.kind == FactKind::request) fact.at_ms = std::max(fact.at_ms, before->at_ms);
  install(slot, record_of(fact));
  return true;
}

void Facts::install(Slot& slot, Record record) {
  if (!is_fact(record)) return forget(slot);
  Fact fact = fact_in(slot.key(), record);
  fact.since_ms = std::min(static_cast<WallMs>(fact.at_ms), time_.wall_ms());
  const bool is_news = fact.value || find(slot.key()).value_or(Fact()).value;
  records_.replace_quietly(slot, std::move(record));
  enqueue(slot, fact.kind, fact.since_ms);
  apply(fact);
  if (is_news && fact.kind != FactKind::request) news_.push_back(std::move(fact));
}

void Facts::pass_time() {
  const WallMs now_ms = time_.trusted().ms();
  for (std::size_t number = 0; number < queues_.size(); ++number) {
    const auto kind = static_cast<FactKind>(number);
    const FactRules& rules = rules_of(kind);
    for (const Queue& queue = queue_of(kind); !queue.empty();) {
      const bool is_old = std::chrono::milliseconds(now_ms - queue.begin()->first.first) >= rules.memory;
      if (!is_old && (rules.keeper || queue.size() <= count_max(kind))) break;
      Slot& slot = *queue.begin()->second;
      if (is_kept(fact_named_by(slot.key())))
        enqueue(slot, kind, now_ms);
      else
        forget(slot);
    }
  }
}

std::optional<Fact> Facts::find(const Key& key) const {
  const Slot* const slot = records_.find(key);
  if (slot == nullptr || !is_fact(slot->entry->record)) return std::nullopt;
  return fact_of(*slot);
}

Fact Facts::fact_of(const Slot& slot) const {
  Fact out = fact_in(slot.key(), slot.entry->record);
  out.since_ms = std::min(static_cast<WallMs>(out.at_ms), since_ms_.at(&slot));
  return out;
}

std::vector<Fact> Facts::all_of(FactKind kind) const {
  std::vector<Fact> out;
  for (const Slot* slot : queues_.at(static_cast<std::size_t>(kind)) | std::views::values)
    out.push_back(fact_of(*slot));
  return out;
}

/// Anybody who may deregister can add requests. Under a memory limit they get half as much as the archived tombstones.
std::size_t Facts::count_max(FactKind kind) const {
  constexpr std::size_t request_bytes = 1'200;
  const std::size_t count = rules_of(kind).count_max;
  if (kind != FactKind::request) return count;
  return std::min(count, settings_.limits.memory.archive_bytes / 2 / request_bytes);
}

/// A kind without a keeper may exceed its limit until the next pass_time().
bool Facts::make_room(FactKind kind) {
  if (!rules_of(kind).keeper || queue_of(kind).size() < count_max(kind)) return true;
  const auto slots = queue_of(kind) | std::views::values;
  const auto spare =
      std::ranges::find_if(slots, [this](const Slot* one) { return !is_kept(fact_named_by(one->key())); });
  if (spare == slots.end()) return false;
  forget(**spare);
  return true;
}

bool Facts::is_kept(const Fact& fact) const {
  const std::optional<FactKind> kind = rules_of(fact.kind).keeper;
  const std::optional<Fact> keeper = kind ? find(key_of_fact(*kind, fact.name)) : std::nullopt;
  return keeper && keeper->value;
}

void Facts::enqueue(Slot& slot, FactKind kind, WallMs since_ms) {
  dequeue(slot, kind);
  since_ms_[&slot] = since_ms;
  queue_of(kind).emplace(std::pair(since_ms, slot.entry->id), &slot);
}

void Facts::dequeue(const Slot& slot, FactKind kind) {
  const auto found = since_ms_.find(&slot);
  if (found == since_ms_.end()) return;
  queue_of(kind).erase({found->second, slot.entry->id});
  since_ms_.erase(found);
}

void Facts::forget(Slot& slot) {
  const Fact fact = fact_named_by(slot.key());
  dequeue(slot, fact.kind);
  records_.forget(slot);
  apply(fact);
}

/// Splits are the only facts on which the core acts.
void Facts::apply(const Fact& fact) {
  if (fact.kind != FactKind::split && fact.kind != FactKind::take_back) return;
  const std::optional<ServiceSplit> split = split_of(fact.name);
  records_.set_portions(fact.name, split ? std::make_unique<Portions>(split->asked, split->taken_back) : nullptr);
}

std::optional<ServiceSplit> Facts::split_of(std::string_view service) const {
  const std::optional<Fact> fact = find(key_of_fact(FactKind::split, service));
  std::optional<model::Split> asked = fact && fact->value ? split_in(*fact->value) : std::nullopt;
  if (!asked) return std::nullopt;
  const std::optional<Fact> judged = find(key_of_fact(FactKind::take_back, service));
  return ServiceSplit{.fact = *fact,
                      .asked = *std::move(asked),
                      .taken_back = take_back_in(judged ? judged->value.value_or("") : "", fact->version),
                      .portions = records_.catalog().portions_of(service)};
}

}  // namespace muster::core
