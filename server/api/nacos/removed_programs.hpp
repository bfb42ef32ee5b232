#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "server/api/nacos/naming.hpp"
#include "server/core/base/hybrid_clock.hpp"
#include "server/core/values/owner_writes.hpp"

namespace muster::api::nacos {

/// A program is deregistered by its address and port, in whichever cluster it is. If the node did not know it, only the
/// id without a cluster has a tombstone. This class applies that to an earlier persistent instance when it arrives.
class RemovedPrograms final : Follower {
 public:
  explicit RemovedPrograms(Naming& naming) : naming_(naming), timer_(naming.registry.subscribe(*this, nullptr)) {
    const core::RegistryViewPtr restored = naming.registry.registry();
    for (const core::SegmentPtr& segment : restored->segments)
      for (const core::EntryPtr& entry : segment->entries) note(*entry);
  }

  /// The key that gets the tombstone if another instance is live at that address and port, and must stay. It is stored.
  static core::Key key_of_note(const core::Key& plain) { return {plain.service, "persistent@" + plain.id}; }

 private:
  void note(const core::Entry& entry) {
    if (!entry.record.registration || !core::is_checked(entry.record)) return;
    if (arrived_.empty()) timer_->wake_at(naming_.registry.monotonic());
    arrived_.insert(entry.key());
  }

  void on_changes(const std::vector<core::Change>& changes) override {
    for (const core::Change& change : changes) note(*change.entry);
  }

  void on_time() override {
    for (const core::Key& key : std::exchange(arrived_, {})) {
      const core::EntryPtr entry = naming_.registry.core().instance(key).entry;
      if (!entry || naming_.instances.spelling(*entry).empty()) continue;
      const std::size_t before_port = key.id.find(':', key.id.starts_with('[') ? key.id.find(']') : 0);
      const core::Key plain{key.service, key.id.substr(0, key.id.find(':', before_port + 1))};
      const core::Node& node = naming_.registry.core();
      const core::Incarnation removed_ms =
          std::max(plain == key ? 0 : node.removed_ms(plain), node.removed_ms(key_of_note(plain)));
      if (removed_ms > core::HybridClock::physical_ms(core::owners_version(entry->record)))
        naming_.registry.execute(nullptr, core::Cancel{.key = key, .as_of_ms = removed_ms},
                                 [](const core::Outcome&) {});
    }
  }

  Naming& naming_;
  std::set<core::Key> arrived_;
  const std::unique_ptr<Subscription> timer_;
};

}  // namespace muster::api::nacos
