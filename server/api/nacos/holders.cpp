#include "server/api/nacos/holders.hpp"

#include <chrono>

#include "server/core/catalog/content_tree.hpp"

namespace muster::api::nacos {
namespace {

/// Enough to reach another node and its client, and well below the 3 s for which clients wait for a response.
constexpr std::chrono::seconds time_to_take_over{1};

std::size_t holder_hash(const core::Key& key) {
  return core::hash_of(key.service, key.id);
}

}  // namespace

void Holders::add(const core::Key& key, Holder& holder) {
  holders_.emplace(holder_hash(key), &holder);
}

void Holders::remove(const core::Key& key, Holder& holder) {
  holders_.erase({holder_hash(key), &holder});
}

bool Holders::has(const core::Key& key) const {
  const std::size_t hash = holder_hash(key);
  const auto first = holders_.lower_bound({hash, nullptr});
  return first != holders_.end() && first->first == hash;
}

void Holders::withdraw(const core::CallerPtr& caller, const core::Entry& entry,
                       std::function<void(core::Outcome)> done) {
  const core::Registration& registration = *entry.record.registration;
  withdrawals_.push_back(
      {registry_.monotonic() + time_to_take_over, caller, {entry.key(), registration.incarnation}, std::move(done)});
  if (withdrawals_.size() == 1 && vacant_.empty()) timer_->wake_at(withdrawals_.front().due);
  core::Register command{entry.key(), registration.payload, registration.reported};
  command.lease = core::withdrawal;
  registry_.execute(caller, std::move(command), [](const core::Outcome&) {});
}

void Holders::on_changes(const std::vector<core::Change>& changes) {
  if (holders_.empty()) return;
  for (const core::Change& change : changes) {
    const core::Entry& entry = *change.entry;
    if (change.revision == 0 || (entry.action != core::Action::deleted && !core::is_withdrawn(entry.record))) continue;
    if (const core::Key key = entry.key(); has(key)) vacant_.insert(holder_hash(key));
  }
  if (!vacant_.empty()) timer_->wake_at(registry_.monotonic());
}

void Holders::on_time() {
  const core::Monotonic now = registry_.monotonic();
  while (!withdrawals_.empty() && withdrawals_.front().due <= now) {
    Withdrawal withdrawal = std::move(withdrawals_.front());
    withdrawals_.pop_front();
    registry_.execute(withdrawal.caller, std::move(withdrawal.cancel), std::move(withdrawal.done));
  }
  for (const std::size_t hash : std::exchange(vacant_, {}))
    for (auto each = holders_.lower_bound({hash, nullptr}); each != holders_.end() && each->first == hash; ++each)
      each->second->on_vacancy();
  if (!withdrawals_.empty()) timer_->wake_at(withdrawals_.front().due);
}

}  // namespace muster::api::nacos
