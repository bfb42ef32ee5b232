#include "server/core/cluster/anti_entropy.hpp"

#include <algorithm>

#include "server/core/base/rules.hpp"
#include "server/core/cluster/replication.hpp"

namespace muster::core {
namespace {

constexpr Monotonic period{10'000'000};  ///< the time between two comparisons without a particular reason
constexpr Monotonic patience{2'000'000};
constexpr Monotonic run_max{300'000'000};  ///< a peer that answers in tiny parts must not block comparisons with others
constexpr std::size_t places_per_ask = 64;
constexpr std::size_t records_per_repair = 128;
constexpr std::size_t wanted_per_repair = 512;
constexpr std::size_t examples_max = 20;

}  // namespace

void AntiEntropy::pass_time(Monotonic now) {
  if (run_ && (now - run_->progress > patience || now - run_->began > run_max)) run_.reset();
  if (run_ || !applies(Rule::anti_entropy_repairs)) return;
  for (const model::Origin& peer : std::exchange(wanted_, {})) {
    if (!store_->comparable(peer)) continue;
    if (run_)
      wanted_.insert(peer);
    else
      begin(peer, now);
  }
  if (run_ || now < next_) return;
  std::vector<model::Origin> peers;
  for (const auto& [node, member] : membership_.members())
    if (member.linked && store_->comparable(member.origin)) peers.push_back(member.origin);
  if (peers.empty()) return;
  const auto after = std::upper_bound(peers.begin(), peers.end(), previous_);
  begin(after == peers.end() ? peers.front() : *after, now);
}

void AntiEntropy::begin(const model::Origin& peer, Monotonic now) {
  previous_ = peer;
  next_ = now + period;
  run_ = Run{peer, ++runs_, now, now, {{0, 0}}, {}, {}, {}, 0};
  continue_run(now);
}

void AntiEntropy::down(const model::Origin& peer) {
  if (run_ && run_->peer == peer) run_.reset();
  wanted_.erase(peer);
  last_.erase(peer);
}

/// Requests the next places, all of one level. Ends the run if there are none.
void AntiEntropy::continue_run(Monotonic now) {
  Run& run = *run_;
  run.progress = now;
  if (run.open.empty()) {
    flush();
    run.found.at = now;
    store_->compared(run.peer, run.began);
    last_[run.peer] = std::move(run.found);
    run_.reset();
    return;
  }
  peer::DigestAsk ask{run.id, run.open.front().level, {}};
  while (!run.open.empty() && run.open.front().level == ask.level && ask.places.size() < places_per_ask) {
    ask.places.push_back(run.open.front().number);
    run.open.pop_front();
  }
  run.asked = ask;
  outbox_.send(run.peer, std::move(ask));
}

void AntiEntropy::receive(const model::Origin& peer, const peer::DigestAsk& message) {
  const auto valid = [&](std::uint32_t place) { return place < ContentTree::places(message.level); };
  if (message.level > ContentTree::levels || message.places.size() > places_per_ask ||
      !std::all_of(message.places.begin(), message.places.end(), valid))
    return;
  const ContentTree& tree = store_->tree();
  if (message.level == ContentTree::levels) {
    peer::LeafDigests answer{message.run, message.places, {}};
    for (const std::uint32_t place : message.places)
      for (const Slot* slot : tree.leaf(place)) answer.records.emplace_back(slot->key_hash, slot->digest);
    outbox_.send(peer, std::move(answer));
    return;
  }
  peer::Digests answer{message.run, message.level, message.places, {}};
  for (const std::uint32_t place : message.places)
    for (const std::uint64_t sum : tree.sums(message.level, place)) answer.sums.push_back(sum);
  outbox_.send(peer, std::move(answer));
}

bool AntiEntropy::is_answer(const model::Origin& peer, const peer::DigestAsk& to) const {
  return run_ && run_->peer == peer && run_->id == to.run && run_->asked.level == to.level &&
         run_->asked.places == to.places;
}

void AntiEntropy::receive(const model::Origin& peer, const peer::Digests& message, Monotonic now) {
  if (!is_answer(peer, {message.run, message.level, message.places}) || message.level >= ContentTree::levels ||
      message.sums.size() != message.places.size() * ContentTree::parts)
    return;
  const auto below = static_cast<std::uint8_t>(message.level + 1);
  for (std::size_t i = 0; i < message.places.size(); ++i) {
    const auto ours = store_->tree().sums(message.level, message.places[i]);
    for (std::size_t part = 0; part < ContentTree::parts; ++part)
      if (ours[part] != message.sums[i * ContentTree::parts + part])
        run_->open.push_front({below, static_cast<std::uint32_t>(message.places[i] * ContentTree::parts + part)});
  }
  continue_run(now);
}

void AntiEntropy::receive(const model::Origin& peer, const peer::LeafDigests& message, Monotonic now) {
  if (!is_answer(peer, {message.run, ContentTree::levels, message.places})) return;
  const std::map<std::uint64_t, std::uint64_t> theirs(message.records.begin(), message.records.end());
  for (const std::uint32_t place : message.places) compare_leaf(place, theirs);
  const ContentTree& tree = store_->tree();
  for (const auto& [hash, digest] : theirs) {
    const auto& slots = tree.leaf(ContentTree::leaf_of(hash));
    if (std::any_of(slots.begin(), slots.end(), [hash](const Slot* slot) { return slot->key_hash == hash; })) continue;
    ++run_->found.differing;
    run_->repair.wanted.push_back(hash);
    if (run_->repair.wanted.size() >= wanted_per_repair) flush();
  }
  continue_run(now);
}

/// Sends the records of a leaf that the peer lacks or has in another version.
void AntiEntropy::compare_leaf(std::uint32_t place, const std::map<std::uint64_t, std::uint64_t>& theirs) {
  const Membership::Member* peer = membership_.find(run_->peer);
  for (const Slot* slot : store_->tree().leaf(place)) {
    const auto same = theirs.find(slot->key_hash);
    if (same != theirs.end() && same->second == slot->digest) continue;
    // A write that the peer lacks is on its way, unless this node has restored it without its predecessors.
    const auto unknown = peer ? lacking(slot->entry->record, peer->known) : std::nullopt;
    if (unknown && !lacking(*unknown, store_->replicated())) continue;
    found(*slot);
    run_->repair.records.push_back({{*slot->service->name, slot->entry->id}, slot->entry->record});
    run_->repair_bytes += bytes_of(slot->entry->record);
    if (run_->repair.records.size() >= records_per_repair || run_->repair_bytes >= message_bytes_max) flush();
  }
}

void AntiEntropy::found(const Slot& slot) {
  ++run_->found.differing;
  if (run_->found.examples.size() < examples_max) run_->found.examples.push_back({*slot.service->name, slot.entry->id});
}

void AntiEntropy::flush() {
  if (run_->repair.records.empty() && run_->repair.wanted.empty()) return;
  run_->repair.run = run_->id;
  run_->repair_bytes = 0;
  outbox_.send(run_->peer, std::exchange(run_->repair, {}));
}

void AntiEntropy::receive(const model::Origin& peer, const peer::Repair& message) {
  if (!store_->comparable(peer)) return;
  peer::Repair answer{message.run, {}, {}};
  std::size_t bytes = 0;
  const auto add = [&](peer::KeyedRecord item) {
    bytes += bytes_of(item.record);
    answer.records.push_back(std::move(item));
    if (answer.records.size() < records_per_repair && bytes < message_bytes_max) return;
    outbox_.send(peer, std::exchange(answer, {message.run, {}, {}}));
    bytes = 0;
  };
  for (const peer::KeyedRecord& item : message.records) {
    Store::Repaired repaired = store_->repair(item);
    repaired_ += repaired.here ? 1 : 0;
    if (repaired.more) add(std::move(*repaired.more));
  }
  for (const std::uint64_t hash : message.wanted)
    for (const Slot* slot : store_->tree().leaf(ContentTree::leaf_of(hash)))
      if (slot->key_hash == hash) add({{*slot->service->name, slot->entry->id}, slot->entry->record});
  if (!answer.records.empty()) outbox_.send(peer, std::move(answer));
}

}  // namespace muster::core
