#include "server/parts/eureka_peers/forwarder.hpp"

#include <algorithm>
#include <type_traits>
#include <variant>

#include "server/core/encoding/drain_ledger.hpp"
#include "server/core/values/record.hpp"
#include "server/core/values/write_times.hpp"

namespace muster::parts::eureka_peers {
namespace {

constexpr std::size_t paced_per_turn = 1000;

template <class Type, class... Types>
constexpr bool is_one_of = (std::is_same_v<Type, Types> || ...);

}  // namespace

Forwarder::Forwarder(api::Registry& registry, model::Origin self, Tell tell, Tell told)
    : registry_(registry),
      self_(self),
      tell_(std::move(tell)),
      told_(std::move(told)),
      subscription_(registry.subscribe(*this, this)) {
  const core::RegistryViewPtr all = registry_.registry();
  for (const core::SegmentPtr& segment : all->segments)
    for (const core::EntryPtr& entry : segment->entries) {
      shared_ids_.set(entry->key(), &entry->record);
      if (is_native(entry->record)) pace(entry->key(), core::Monotonic(0));
    }
}

void Forwarder::on_executed(const core::Caller& caller, const core::Command& command, const core::Outcome& outcome) {
  if (!caller.gateway.empty()) return on_gateway_command(command, outcome.result);
  const auto tell = [&]<class Command>(const Command& each) {
    if constexpr (std::is_same_v<Command, core::Renew>) {
      on_heartbeat(each.key, outcome.result);
    } else if constexpr (std::is_same_v<Command, core::RenewMany>) {
      for (std::size_t at = 0; at < outcome.items.size(); ++at) on_heartbeat(each.keys[at], outcome.items[at]);
    } else if constexpr (std::is_same_v<Command, core::Register>) {
      on_registration(each.key, outcome.result);
    } else if constexpr (!is_one_of<Command, core::ReadInstance, core::ReleasePreservation, core::UndoCancel,
                                    core::PutFact>) {
      if (!core::executed(outcome.result)) return;
      constexpr bool overrides = is_one_of<Command, core::SetOverride, core::ClearOverride>;
      tell_(each.key, {.registration = is_one_of<Command, core::SetStatus, core::PatchMetadata, core::UndoMetadata>,
                       .override_ = overrides,
                       .end = std::is_same_v<Command, core::Cancel>});
      if (overrides) tell_override_of_namesakes(each.key);
    }
  };
  std::visit(tell, command);
}

/// Java may have given them the override of this instance.
void Forwarder::tell_override_of_namesakes(const core::Key& key) {
  for (const core::Key& other : shared_ids_.namesakes(key)) tell_(other, {.override_ = true});
}

void Forwarder::on_registration(const core::Key& key, core::Result result) {
  const core::InstanceState state = registry_.core().instance(key);
  if (!core::executed(result) || !state.entry) return;
  // An eviction may have ended an override here that Java still has.
  tell_(key, {.registration = true, .override_ = result == core::Result::created && state.entry->record.override_});
}

/// The result of a cancel does not matter: another node may have got the same batch first.
void Forwarder::on_gateway_command(const core::Command& command, core::Result result) {
  const auto report = [&]<class Command>(const Command& each) {
    if constexpr (std::is_same_v<Command, core::Register>)
      on_gateway_registration(each, result);
    else if constexpr (std::is_same_v<Command, core::Cancel>)
      told_(each.key, {.end = true});
    else if constexpr (is_one_of<Command, core::SetOverride, core::ClearOverride>)
      told_(each.key, {.override_ = true});
    else if constexpr (is_one_of<Command, core::PatchMetadata, core::UndoMetadata>)
      told_(each.key, {.registration = true});
  };
  std::visit(report, command);
  if (const auto* const end = std::get_if<core::ClearOverride>(&command); end && core::executed(result))
    tell_override_of_namesakes(end->key);
  if (const auto* const renewal = std::get_if<core::Renew>(&command);
      renewal && shared_ids_.is_overridden(renewal->key))
    tell_(renewal->key, {.override_ = true});
}

/// A drain and patched metadata outlast a registration here, but Java may have lost them.
void Forwarder::on_gateway_registration(const core::Register& command, core::Result result) {
  const core::Key& key = command.key;
  const core::EntryPtr entry = registry_.core().instance(key).entry;
  if (!core::executed(result) || !entry) return;
  if (result == core::Result::ok) told_(key, {.registration = true});
  const core::Record& record = entry->record;
  const auto override_ = core::override_value(record);
  News news;
  news.override_ = (override_ && override_ != command.override_ && !core::is_override_of_gateway(record)) ||
                   shared_ids_.is_overridden(key);
  if (record.metadata_overrides && model::unpack(*record.registration->payload, payload_))
    news.registration = std::ranges::any_of(*record.metadata_overrides, [this](const auto& item) {
      return item.second.value != core::registered_value(payload_, item.first);
    });
  if (news.any()) tell_(key, news);
}

void Forwarder::on_heartbeat(const core::Key& key, core::Result result) {
  if (!core::executed(result) && result != core::Result::client_is_older && result != core::Result::client_is_newer)
    return;
  const core::InstanceState state = registry_.core().instance(key);
  if (!state.entry) return;
  const core::Record& record = state.entry->record;
  if (!is_native(record) || (is_kept_here(state) && !std::exchange(pace(key, interval_), true)))
    tell_(key, heartbeat_of(record));
}

/// A node that was killed has lost its backlog. So for a while, heartbeats repeat what it did to the override.
News Forwarder::heartbeat_of(const core::Record& record) const {
  constexpr core::WallMs repeated_for_ms = core::WallMs{15} * 60 * 1000;
  const auto& override_ = record.override_;
  const core::WallMs now_ms = registry_.wall_ms();
  if (!override_ || override_->version.origin == self_ || core::is_override_of_gateway(record) ||
      now_ms - core::time_of_write(record, override_->version) > repeated_for_ms)
    return {.heartbeat = true};
  const auto is_writer = [&](const core::PeerView& peer) {
    return peer.reachable && peer.origin == override_->version.origin;
  };
  return {.override_ = std::ranges::none_of(registry_.core().peers({registry_.monotonic(), now_ms}), is_writer),
          .heartbeat = true};
}

void Forwarder::on_changes(const std::vector<core::Change>& changes) {
  for (const core::Change& change : changes) {
    const core::Record* const live = change.new_status ? &change.entry->record : nullptr;
    if (change.revision != 0 && shared_ids_.set(change.entry->key(), live))
      tell_override_of_namesakes(change.entry->key());
    const bool registered = change.cause == core::Cause::registered || change.cause == core::Cause::changed;
    if (registered && change.entry->record.registration && is_native(change.entry->record))
      pace(change.entry->key(), interval_);
    // Each node decides about a reserve or a split without a write, so the one that renews it at the servers tells
    // them.
    const auto is_held_back = [](const core::Entry& entry) {
      return entry.standing.is_idle || entry.is_drained_by_split();
    };
    if (change.earlier && change.new_status && is_held_back(*change.earlier) != is_held_back(*change.entry)) {
      const core::InstanceState state = registry_.core().instance(change.entry->key());
      if (state.entry && is_kept_here(state)) tell_(change.entry->key(), {.registration = true});
    }
    if (change.node != self_.node || change.boot != self_.boot || change.past) continue;
    const bool follows_host = change.cause == core::Cause::drained && core::has_drain_from_host(change.entry->record);
    const News news{.registration = change.cause == core::Cause::reachable_again,
                    .override_ = follows_host || (change.cause == core::Cause::undrained && change.by.empty()),
                    .end = change.cause == core::Cause::unreachable};
    if (news.any()) tell_(change.entry->key(), news);
    if (news.override_) tell_override_of_namesakes(change.entry->key());
  }
}

bool Forwarder::is_native(const core::Record& record) {
  return model::unpack(*record.registration->payload, payload_) && payload_.native;
}

/// Whether this node is the home of a live instance, and sees it renew; or owns its check, which passes.
bool Forwarder::is_kept_here(const core::InstanceState& state) const {
  const core::Record& record = state.entry->record;
  if (core::is_checked(record))
    return !core::is_unreachable(record) && !state.entry->presumed_dead() &&
           registry_.core().owns_check(state.entry->key());
  return state.lease == core::LeaseState::ok && record.home.node == self_ && !core::is_unreachable(record) &&
         core::gateway_of(record).empty();
}

/// Begins to pace the heartbeats of an instance, unless that has begun. Returns its value in `paced_`.
bool& Forwarder::pace(const core::Key& key, core::Monotonic first_after) {
  const auto [place, is_new] = paced_.try_emplace(key, false);
  if (is_new) due_.emplace_back(registry_.monotonic() + first_after, place);
  if (is_new && due_.size() == 1) subscription_->wake_at(due_.front().first);
  return place->second;
}

void Forwarder::on_time() {
  const core::Monotonic now = registry_.monotonic();
  for (std::size_t done = 0; done < paced_per_turn && !due_.empty() && due_.front().first <= now; ++done) {
    const Paced::iterator place = due_.front().second;
    due_.pop_front();
    const core::InstanceState state = registry_.core().instance(place->first);
    if (!state.entry || !is_native(state.entry->record)) {
      paced_.erase(place);
      continue;
    }
    place->second = is_kept_here(state);  // otherwise the next heartbeat of the client is sent at once
    if (place->second) tell_(place->first, heartbeat_of(state.entry->record));
    due_.emplace_back(now + interval_, place);
  }
  if (!due_.empty()) subscription_->wake_at(due_.front().first);
}

}  // namespace muster::parts::eureka_peers
