#include "server/core/node/durable_writes.hpp"

#include <algorithm>
#include <memory>
#include <variant>

#include "server/core/base/rules.hpp"
#include "server/core/node/registrations.hpp"

namespace muster::core {
namespace {

/// A commit costs far more than a record in it. So while many records change for which no client waits, they are saved
/// less often, but still well within the second that the manual promises.
constexpr Monotonic rest_per_record{10'000}, rest_max{400'000};

bool only_removes_checks(const Register& command) {
  if (!command.check_edit || !command.check_edit->only_checks) return false;
  return std::ranges::none_of(model::checks_in(*command.payload), [&](const model::Check& check) {
    return std::ranges::count(command.check_edit->ids, check.id) > 0;
  });
}

}  // namespace

DurableWrites::DurableWrites(const Settings& settings, const RunningTime& time, const Membership& membership,
                             Outbox& outbox, Records& records, std::vector<Reply>& replies)
    : settings_(settings), time_(time), membership_(membership), outbox_(outbox), records_(records), replies_(replies) {
  if (settings.has_disk) records.track_unsaved();
}

DurableWrites::Unstored DurableWrites::classify(const Command& command, const Caller* caller) const {
  // Another registry keeps its own copy, and sends heartbeats in the same batch.
  if (!settings_.has_disk || is_gateway(caller) || !applies(Rule::stored_before_reply)) return Unstored::not_durable;
  const auto is_of_checked = [&](const Key& key) {
    const Slot* slot = records_.find(key);
    return slot != nullptr && slot->entry->record.registration && is_checked(slot->entry->record);
  };
  const auto classify_one = [&]<class Kind>(const Kind& each) {
    if constexpr (std::is_same_v<Kind, Register>) {
      if (!model::has_check(*each.payload)) return Unstored::not_durable;
      if (Registrations::only_sets_status(each, records_.find(each.key))) return Unstored::warning;
      return only_removes_checks(each) ? Unstored::error : Unstored::refusal;
    } else if constexpr (std::is_same_v<Kind, Cancel>) {
      if (each.succeeds_without_disk) return Unstored::warning;
      return each.even_if_unknown || is_of_checked(each.key) ? Unstored::error : Unstored::not_durable;
    } else if constexpr (std::is_same_v<Kind, PutFact>) {
      return each.needs_disk ? Unstored::error : Unstored::warning;
    } else if constexpr (std::is_same_v<Kind, SetStatus>) {
      return is_of_checked(each.key) ? Unstored::warning : Unstored::not_durable;
    } else {
      return is_override(command) ? Unstored::warning : Unstored::not_durable;
    }
  };
  return std::visit(classify_one, command);
}

bool DurableWrites::any_disk_works() const {
  return !disk_fails_ || std::ranges::any_of(disk_works_at_, [this](const auto& peer) {
    return peer.second && membership_.is_reachable(peer.first.node, time_.running());
  });
}

void DurableWrites::await(RequestId id, const Key& key, Unstored unstored) {
  const Monotonic patience = unstored == Unstored::warning ? warning_after : error_after;
  Write& write = writes_[id] = {key, unstored, save_of_last_change(), time_.awake() + patience};
  begin_save();
  try_to_finish(id, write);
}

void DurableWrites::reply(Reply&& reply) {
  const auto place = writes_.find(reply.id);
  if (place == writes_.end()) return replies_.push_back(std::move(reply));
  place->second.reply = std::move(reply);
  if (try_to_finish(place->first, place->second)) writes_.erase(place);
}

void DurableWrites::up(const model::Origin& peer) {
  std::erase_if(disk_works_at_, [&](const auto& earlier) { return earlier.first.node == peer.node; });
  disk_works_at_[peer] = true;
  if (disk_fails_) outbox_.send(peer, peer::StoreResponse{peer::disk_state_id, false});
}

void DurableWrites::down(const model::Origin& peer) {
  disk_works_at_.erase(peer);
  std::erase_if(peers_writes_, [&](const PeersWrite& write) { return write.peer == peer; });
  for (auto& [id, write] : writes_)
    if (write.awaited_peers) write.awaited_peers->erase(peer);
  review();
}

void DurableWrites::receive(const model::Origin& peer, const peer::StoreRequest& request) {
  // A request without records had one that this node cannot use.
  if (!settings_.has_disk || disk_fails_ || request.records.empty())
    return outbox_.send(peer, peer::StoreResponse{request.id, false});
  if (save_of_last_change() <= last_synced_save_) return outbox_.send(peer, peer::StoreResponse{request.id, true});
  peers_writes_.push_back({peer, request.id, save_of_last_change()});
  begin_save();
}

void DurableWrites::receive(const model::Origin& peer, const peer::StoreResponse& response) {
  if (const auto disk = disk_works_at_.find(peer); response.id == peer::disk_state_id && disk != disk_works_at_.end())
    disk->second = response.stored;
  const auto place = writes_.find(response.id);
  if (place == writes_.end() || !place->second.awaited_peers || place->second.awaited_peers->erase(peer) == 0) return;
  if (response.stored) place->second.stored = true;
  if (try_to_finish(place->first, place->second)) writes_.erase(place);
}

void DurableWrites::receive(DiskReport report) {
  if (report == DiskReport::saved) last_synced_save_ = saves_begun_;
  if (report == DiskReport::not_saved) {
    for (const EntryPtr& entry : *under_way_)
      if (const Slot* slot = records_.find(entry->key())) records_.unsaved().try_emplace(entry->key(), slot->entry);
  }
  if (report != DiskReport::unusable) under_way_.reset();
  set_failing(report != DiskReport::saved);
  for (; !peers_writes_.empty() && (disk_fails_ || peers_writes_.front().save <= last_synced_save_);
       peers_writes_.pop_front())
    outbox_.send(peers_writes_.front().peer, peer::StoreResponse{peers_writes_.front().id, !disk_fails_});
  review();
  if (!writes_.empty() || !peers_writes_.empty()) begin_save();
}

void DurableWrites::pass_time() {
  if (time_.awake() >= rest_until_ || !writes_.empty() || !peers_writes_.empty()) begin_save();
  review();
}

void DurableWrites::begin_save() {
  if (under_way_ || (disk_fails_ ? time_.awake() < save_began_ + retry_period : records_.unsaved().empty())) return;
  std::vector<EntryPtr> entries;
  for (auto& [key, entry] : std::exchange(records_.unsaved(), {})) entries.push_back(std::move(entry));
  next_save_ = under_way_ = std::make_shared<const std::vector<EntryPtr>>(std::move(entries));
  ++saves_begun_;
  save_began_ = time_.awake();
  rest_until_ = save_began_ + std::min(rest_max, rest_per_record * std::ssize(*under_way_));
}

void DurableWrites::set_failing(bool fails) {
  if (std::exchange(disk_fails_, fails) == fails) return;
  for (const auto& [peer, works] : disk_works_at_) outbox_.send(peer, peer::StoreResponse{peer::disk_state_id, !fails});
}

/// The request has the whole record, since the peer may lack earlier writes.
void DurableWrites::ask_peers(RequestId id, Write& write) {
  write.awaited_peers.emplace();
  const Slot* slot = records_.find(write.key);
  if (slot == nullptr) return;
  for (const auto& [peer, works] : disk_works_at_) {
    if (!works) continue;
    write.awaited_peers->insert(peer);
    outbox_.send(peer, peer::StoreRequest{id, {{write.key, slot->entry->record}}});
  }
}

/// Returns true if it has passed on the reply.
bool DurableWrites::try_to_finish(RequestId id, Write& write) {
  if (write.save <= last_synced_save_) write.stored = true;
  if (!write.stored.has_value()) {
    const bool is_slow = under_way_ && time_.awake() - save_began_ >= slow_after;
    if (!write.awaited_peers && (disk_fails_ || is_slow)) ask_peers(id, write);
    if (time_.awake() >= write.deadline || (disk_fails_ && write.awaited_peers->empty())) write.stored = false;
  }
  if (!write.stored.has_value() || !write.reply) return false;
  Outcome& outcome = write.reply->outcome;
  if (!*write.stored && write.unstored != Unstored::warning) outcome = refused_check(CheckRefusal::not_saved, {});
  outcome.not_stored = !*write.stored;
  replies_.push_back(std::move(*write.reply));
  return true;
}

void DurableWrites::review() {
  for (auto place = writes_.begin(); place != writes_.end();)
    place = try_to_finish(place->first, place->second) ? writes_.erase(place) : std::next(place);
}

}  // namespace muster::core
