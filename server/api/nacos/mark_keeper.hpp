#pragma once

#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "server/api/common/registry.hpp"
#include "server/api/nacos/marks.hpp"

namespace muster::api::nacos {

/// An instance has one override, so a drain takes the place of the one that has disabled it. This brings the override
/// and the mark in line again when either has ended: see after_end_of_override() and after_unseen_removal().
class MarkKeeper final : Follower {
 public:
  explicit MarkKeeper(Registry& registry) : registry_(registry), timer_(registry.subscribe(*this, nullptr)) {}
  MarkKeeper(const MarkKeeper&) = delete;
  MarkKeeper& operator=(const MarkKeeper&) = delete;

 private:
  void on_changes(const std::vector<core::Change>& changes) override {
    for (const core::Change& change : changes) {
      if (!change.entry->record.metadata_overrides) continue;
      if (change.cause == core::Cause::undrained) undrained_.insert(change.entry->key());
      if (change.entry->record.tombstone) returned_.insert(change.entry->key());
    }
    if (!undrained_.empty() || !returned_.empty()) timer_->wake_at(registry_.monotonic());
  }

  void on_time() override {
    correct(std::exchange(returned_, {}), after_unseen_removal);
    correct(std::exchange(undrained_, {}), after_end_of_override);
  }

  void correct(const std::set<core::Key>& keys, std::vector<core::Command> (*commands_for)(const core::Entry&)) {
    for (const core::Key& key : keys)
      if (const core::EntryPtr entry = registry_.core().instance(key).entry)
        for (core::Command& command : commands_for(*entry))
          registry_.execute(nullptr, std::move(command), [](const core::Outcome&) {});
  }

  Registry& registry_;
  std::set<core::Key> undrained_, returned_;
  const std::unique_ptr<Subscription> timer_;
};

}  // namespace muster::api::nacos
