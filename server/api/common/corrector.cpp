#include "server/api/common/corrector.hpp"

#include <chrono>
#include <utility>

#include "server/api/common/command_batch.hpp"

namespace muster::api {

Corrector::Corrector(Registry& registry, Rule rule)
    : registry_(registry), rule_(std::move(rule)), subscription_(registry.subscribe(*this, nullptr)) {
  const core::RegistryViewPtr restored = registry.registry();
  for (const core::SegmentPtr& segment : restored->segments)
    for (const core::EntryPtr& entry : segment->entries)
      if (rule_.selects(*entry, std::nullopt)) selected_.insert(entry->key());
  if (rule_.review || !selected_.empty()) subscription_->wake_at(registry_.monotonic());
}

void Corrector::on_changes(const std::vector<core::Change>& changes) {
  for (const core::Change& change : changes)
    if (rule_.selects(*change.entry, change.cause)) selected_.insert(change.entry->key());
  if (!selected_.empty()) subscription_->wake_at(registry_.monotonic());
}

void Corrector::on_time() {
  constexpr std::chrono::milliseconds review_period{1000}, retry_period{100};
  const bool waits = rule_.needs_whole_registry && !registry_.ready();
  if (rule_.review || waits)
    subscription_->wake_at(registry_.monotonic() + (rule_.review ? review_period : retry_period));
  if (waits) return;
  for (const core::Key& key : std::exchange(selected_, {}))
    if (const core::EntryPtr entry = registry_.core().instance(key).entry)
      execute_all(registry_, nullptr, rule_.correct(*entry));
  if (rule_.review) execute_all(registry_, nullptr, rule_.review());
}

}  // namespace muster::api
