#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <set>
#include <vector>

#include "server/api/common/registry.hpp"

namespace muster::api::nacos {

/// The instances whose leases have expired last. A late heartbeat need not name its cluster, so it cannot find its
/// instance by the id.
class Lapsed final : Follower {
 public:
  static constexpr std::size_t size_max = 10'000, key_bytes = 300;

  explicit Lapsed(Registry& registry) : registry_(registry), following_(registry.subscribe(*this, nullptr)) {}
  Lapsed(const Lapsed&) = delete;
  Lapsed& operator=(const Lapsed&) = delete;

  /// The ended records of this `IP:PORT`, in any cluster.
  std::vector<core::EntryPtr> at(const core::Key& address) const {
    std::vector<core::EntryPtr> out;
    const auto add = [&](const core::Key& key) {
      core::EntryPtr entry = registry_.core().ended(key);
      if (entry && entry->record.registration && !core::is_cancelled(entry->record)) out.push_back(std::move(entry));
    };
    add(address);
    const auto end = keys_.lower_bound({address.service, address.id + ';'});  // the character after the colon
    for (auto key = keys_.lower_bound({address.service, address.id + ':'}); key != end; ++key) add(*key);
    return out;
  }

 private:
  void on_changes(const std::vector<core::Change>& changes) override {
    for (const core::Change& change : changes) {
      if (change.cause != core::Cause::expired) continue;
      if (const auto [place, is_new] = keys_.insert(change.entry->key()); is_new) order_.push_back(place);
      if (order_.size() <= registry_.memory().shares.table_rows(size_max, key_bytes)) continue;
      keys_.erase(order_.front());
      order_.pop_front();
    }
  }
  void on_time() override {}

  Registry& registry_;
  std::set<core::Key> keys_;
  std::deque<std::set<core::Key>::iterator> order_;  ///< oldest first
  const std::unique_ptr<Subscription> following_;
};

}  // namespace muster::api::nacos
