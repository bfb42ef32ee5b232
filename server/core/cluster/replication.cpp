#include "server/core/cluster/replication.hpp"

#include <algorithm>

#include "server/core/base/guesses.hpp"
#include "server/core/base/rules.hpp"

namespace muster::core {
namespace {

/// A pull is given up when no chunk arrives for this long. The time doubles with each failure of the same peer, since
/// the link may be slow.
constexpr Monotonic pull_patience_min{5'000'000}, pull_patience_max{80'000'000};
constexpr std::size_t records_per_chunk = 256;
/// Entries that are examined for one chunk, even if the peer lacks none of them.
constexpr std::size_t entries_per_chunk = 16'384;
/// Chunks that may be sent before the first is confirmed, so that a high latency does not slow down the transfer.
constexpr std::uint64_t chunks_under_way = 4;
/// A transfer is given up when the receiver confirms nothing for this long. Otherwise its state would stay in memory
/// for ever.
constexpr Monotonic transfer_patience{180'000'000};
/// A pull is given up after this time, since a faulty peer could send tiny parts for ever. A million instances take
/// about ten seconds.
constexpr Monotonic pull_max{600'000'000};
constexpr std::size_t waiting_max = 4096;            ///< the most changes of one origin that may wait for earlier ones
constexpr std::size_t waiting_bytes_max = 64 << 20;  ///< the limit for the waiting changes of all origins together
/// After this time, all writes that any peer has were pulled. Those still missing were lost with their node.
constexpr Monotonic gap_patience{30'000'000};

/// Whether, for some node, its newest write in `own` is over ten seconds later than its newest one in `theirs`. A peer
/// whose link is only busy usually lags by less.
bool is_far_behind(const VersionVector& theirs, const VersionVector& own) {
  constexpr std::uint64_t lag_max_ms = 10'000;
  return std::ranges::any_of(own.clocks(), [&](const auto& item) {
    const auto ms_of = [&](std::uint64_t clock) { return time_of({.clock = clock, .origin = item.first}); };
    return ms_of(item.second) > ms_of(theirs.at(item.first)) + lag_max_ms;
  });
}

/// Returns the metadata overrides or extensions whose versions `wanted` accepts, or null if it accepts none.
template <class Wanted>
std::shared_ptr<const MetadataOverrides> select_entries(const MetadataOverrides& entries, Wanted&& wanted) {
  MetadataOverrides out;
  for (const auto& [name, entry] : entries)
    if (wanted(entry.version)) out.emplace(name, entry);
  return out.empty() ? nullptr : std::make_shared<const MetadataOverrides>(std::move(out));
}

/// Returns the parts of a record whose versions `wanted` accepts, or nothing if it accepts none.
template <class Wanted>
std::optional<Record> select(const Record& record, Wanted&& wanted) {
  Record out;
  bool any = false;
  const auto select_version = [&](const Version& version) {
    const bool selected = version && wanted(version);
    any = any || selected;
    return selected;
  };
  if (record.registration && select_version(record.registration->version)) out.registration = record.registration;
  if (select_version(record.home.version)) out.home = record.home;
  if (record.superseded) {
    Superseded superseded;
    if (select_version(record.superseded->cancel.version)) superseded.cancel = record.superseded->cancel;
    if (select_version(record.superseded->eviction.version)) superseded.eviction = record.superseded->eviction;
    if (superseded.cancel.version || superseded.eviction.version)
      out.superseded = std::make_shared<const Superseded>(superseded);
  }
  if (record.override_ && select_version(record.override_->version)) out.override_ = record.override_;
  if (record.unreachable && select_version(record.unreachable->version)) out.unreachable = record.unreachable;
  if (record.tombstone) {
    Tombstone tombstone;
    if (select_version(record.tombstone->cancelled)) {
      tombstone.cancelled = record.tombstone->cancelled;
      tombstone.fenced = record.tombstone->fenced;
      tombstone.cancelled_by = record.tombstone->cancelled_by;
    }
    if (select_version(record.tombstone->evicted)) {
      tombstone.evicted = record.tombstone->evicted;
      tombstone.why = record.tombstone->why;
      tombstone.evicted_by = record.tombstone->evicted_by;
      tombstone.evicted_home = record.tombstone->evicted_home;
    }
    if (tombstone.version()) out.tombstone = std::make_shared<const Tombstone>(tombstone);
  }
  if (record.metadata_overrides) out.metadata_overrides = select_entries(*record.metadata_overrides, select_version);
  if (record.extensions) out.extensions = select_entries(*record.extensions, select_version);
  if (!any) return std::nullopt;
  return out;
}

/// Returns the head of a transfer, in parts that fit into one message each.
std::deque<StateChunk::Head> heads_of(const VersionVector& cover, const VersionVector& floors, bool full) {
  const auto covers = cover.parts(model::vector_entries_per_message);
  const auto forgotten = floors.parts(model::vector_entries_per_message);
  std::deque<StateChunk::Head> out(std::max(covers.size(), forgotten.size()));
  for (std::size_t i = 0; i < out.size(); ++i) {
    if (i < covers.size()) out[i].cover = covers[i];
    if (i < forgotten.size()) out[i].floors = forgotten[i];
    out[i].full = full;
  }
  return out;
}

template <class F>
void for_each_version(const Record& record, F&& f) {
  select(record, [&f](const Version& version) {
    f(version);
    return false;
  });
}

}  // namespace

std::size_t bytes_of(const Record& record) {
  std::size_t bytes = 100;
  if (record.registration) bytes += record.registration->payload.size();
  if (record.override_) bytes += record.override_->reason.size() + record.override_->by.size();
  if (record.unreachable) bytes += record.unreachable->reason.size();
  for (const MetadataOverrides* entries : {record.metadata_overrides.get(), record.extensions.get()})
    if (entries)
      for (const auto& [key, entry] : *entries) bytes += 40 + key.size() + (entry.value ? entry.value->size() : 0);
  return bytes;
}

std::optional<Record> lacking(const Record& record, const VersionVector& known) {
  return select(record, [&known](const Version& version) { return !known.covers(version); });
}

std::optional<Record> still_there(const Record& record, const Record& theirs, const VersionVector& cover,
                                  std::uint64_t forgotten) {
  std::set<Version> shown;
  for_each_version(theirs, [&shown](const Version& version) { shown.insert(version); });
  return select(record, [&](const Version& version) {
    return !cover.covers(version) || shown.contains(version) || version.clock > forgotten;
  });
}

bool written_after(const Record& record, const VersionVector& cover, std::uint64_t clock) {
  bool after = false;
  for_each_version(record,
                   [&](const Version& version) { after = after || (version.clock > clock && cover.covers(version)); });
  return after;
}

void Replication::up(const model::Origin& peer, Monotonic now) {
  // An older link to the same node is from an earlier boot, which has ended.
  std::erase_if(transfers_, [&peer](const auto& item) { return item.first.node == peer.node; });
  std::erase_if(merged_, [&peer](const auto& item) { return item.node == peer.node; });
  std::erase_if(patience_, [&peer](const auto& item) { return item.first.node == peer.node; });
  if (asked_ && asked_->peer.node == peer.node) asked_.reset();
  if (!asked_) pull_from(peer, now);
}

void Replication::down(const model::Origin& peer) {
  transfers_.erase(peer);
  merged_.erase(peer);
  patience_.erase(peer);
  if (asked_ && asked_->peer == peer) asked_.reset();
}

bool Replication::merged(const model::Origin& peer) const {
  if (merged_.contains(peer)) return true;
  const Membership::Member* member = membership_.find(peer);
  return member && member->known_complete && known().covers(member->known);
}

void Replication::written(const Entry& entry, const std::string& by) {
  const auto fresh = [this](const Version& version) { return version.origin == self_ && version.clock > written_; };
  const std::uint64_t newest_own = [&] {
    std::uint64_t newest = written_;
    for_each_version(entry.record, [&](const Version& version) {
      if (fresh(version)) newest = std::max(newest, version.clock);
    });
    return newest;
  }();
  if (newest_own == written_) return;
  if (membership_.any_linked()) {
    Changes changes{self_, written_, newest_own, false, {}, by};
    changes.records.push_back({{*entry.service, entry.id}, *select(entry.record, fresh)});
    outbox_.send_all(std::move(changes));
  }
  written_ = newest_own;
  knowledge_.raise(self_, newest_own);
}

void Replication::receive(const model::Origin& peer, Changes message, Monotonic now) {
  if (!(message.origin == peer)) return;  // nodes send only their own writes
  if (apply_in_order(message)) return apply_waiting();
  buffer_after_gap(std::move(message), now);
  if (!asked_ && membership_.linked(peer)) pull_from(peer, now);
}

/// Applies changes unless earlier ones are missing. Returns false if they are.
bool Replication::apply_in_order(const Changes& changes) {
  const std::uint64_t known = this->known().at(changes.origin);
  if (changes.from > known && applies(Rule::no_gaps)) return false;
  if (changes.to > known) {
    for (const KeyedRecord& item : changes.records) store_->apply(item, changes.by);
    knowledge_.raise(changes.origin, changes.to);
  }
  if (changes.confirm) outbox_.send(changes.origin, peer::Applied{changes.origin, changes.to});
  return true;
}

void Replication::buffer_after_gap(Changes changes, Monotonic now) {
  if (waiting_bytes() >= waiting_bytes_max) return;  // a pull will bring them
  Waiting& waiting = waiting_.try_emplace(changes.origin, Waiting{{}, now, 0}).first->second;
  if (waiting.changes.size() >= waiting_max) return;
  for (const KeyedRecord& item : changes.records) waiting.bytes += bytes_of(item.record);
  const auto place = std::upper_bound(waiting.changes.begin(), waiting.changes.end(), changes,
                                      [](const Changes& a, const Changes& b) { return a.from < b.from; });
  waiting.changes.insert(place, std::move(changes));
}

/// Returns the size of the waiting changes. Changes that were applied meanwhile still count, until no change of their
/// origin waits.
std::size_t Replication::waiting_bytes() const {
  std::size_t sum = 0;
  for (const auto& [origin, waiting] : waiting_) sum += waiting.bytes;
  return sum;
}

void Replication::apply_waiting() {
  for (auto& [origin, waiting] : waiting_)
    while (!waiting.changes.empty() && apply_in_order(waiting.changes.front())) waiting.changes.pop_front();
  std::erase_if(waiting_, [](const auto& item) { return item.second.changes.empty(); });
}

std::size_t Replication::waiting() const {
  std::size_t sum = 0;
  for (const auto& [origin, waiting] : waiting_) sum += waiting.changes.size();
  return sum;
}

void Replication::pull_from(const model::Origin& peer, Monotonic now) {
  asked_ = Asked{peer, ++pulls_, 0, now, now, known(), {}, false, {}};
  outbox_.send(peer, Pull{asked_->pull, known().parts(model::vector_entries_per_message).front()});
}

void Replication::receive(const model::Origin& peer, const Pull& message, Monotonic now) {
  if (!membership_.linked(peer)) return;
  const auto under_way = transfers_.find(peer);
  if (under_way != transfers_.end() && under_way->second.pull >= message.id) return;
  Transfer transfer;
  transfer.pull = message.id;
  transfer.progress = now;
  VersionVector theirs = message.known;
  // The vector did not fit into one message. The beacons of the peer have reported the rest.
  const Membership::Member* member = membership_.find(peer);
  if (member && theirs.clocks().size() >= model::vector_entries_per_message) theirs.raise(member->known);
  const bool full = !theirs.covers(floors()) && applies(Rule::floors);
  transfer.heads = heads_of(known(), floors(), full);
  if (full || !theirs.covers(known()) || has_unnamed_writes()) {
    // The peer may serve reads meanwhile, and a part of a service would get all its calls. It also forgets tombstones
    // in the order of their arrival. But a peer that only lags must not hold up a node that is busy too.
    const StateCut cut = full || (is_far_behind(theirs, known()) && applies(Guess::ordered_pull))
                             ? store_->ordered_cut()
                             : store_->cut();
    for (const EntryPages* part : {&cut.live, &cut.dead})
      transfer.pages.insert(transfer.pages.end(), part->pages.begin(), part->pages.end());
  }
  if (!full) transfer.asked = std::move(theirs);
  transfers_[peer] = std::move(transfer);
  for (std::uint64_t i = 0; i < chunks_under_way && transfers_.contains(peer); ++i) send_chunk(peer);
}

void Replication::send_chunk(const model::Origin& peer) {
  Transfer& transfer = transfers_.at(peer);
  StateChunk chunk{transfer.pull, transfer.next_index++, std::nullopt, {}, false};
  if (!transfer.heads.empty()) {
    chunk.head = std::move(transfer.heads.front());
    transfer.heads.pop_front();
    if (!transfer.heads.empty()) return outbox_.send(peer, std::move(chunk));  // the whole head comes before any record
  }
  std::size_t examined = 0, bytes = 0;
  const auto add_missing = [&](const EntryPtr& entry) {
    ++examined;
    auto part = lacking(entry->record, transfer.asked);
    if (!part) return;
    bytes += bytes_of(*part);
    chunk.records.push_back({{*entry->service, entry->id}, std::move(*part)});
  };
  const auto full = [&] {
    return chunk.records.size() >= records_per_chunk || examined >= entries_per_chunk || bytes >= message_bytes_max;
  };
  while (!transfer.pages.empty()) {
    const EntryPages::Page& page = *transfer.pages.front();
    if (page[transfer.row] && full()) break;
    if (transfer.row == 0) EntryPages::prefetch(page);
    if (page[transfer.row]) add_missing(page[transfer.row]);
    if (++transfer.row == page.size()) {
      transfer.pages.pop_front();
      transfer.row = 0;
    }
  }
  chunk.last = transfer.pages.empty();
  if (chunk.last) transfers_.erase(peer);
  outbox_.send(peer, std::move(chunk));
}

void Replication::receive(const model::Origin& peer, const ChunkApplied& message, Monotonic now) {
  const auto wanted = [&] {
    const auto place = transfers_.find(peer);
    if (place == transfers_.end() || place->second.pull != message.pull) return false;
    if (message.index >= place->second.next_index) return false;  // the peer is faulty: this chunk was not sent yet
    place->second.progress = now;
    return place->second.next_index <= message.index + chunks_under_way;
  };
  while (wanted()) send_chunk(peer);
}

void Replication::receive(const model::Origin& peer, StateChunk message, Monotonic now) {
  if (!asked_ || !(asked_->peer == peer) || asked_->pull != message.pull || message.index < asked_->next_index) return;
  if (message.index > asked_->next_index) {
    if (message.index < asked_->next_index + chunks_under_way)
      asked_->early.insert_or_assign(message.index, std::move(message));
    return;
  }
  receive_chunk(peer, message, now);
  while (asked_ && !asked_->early.empty() && asked_->early.begin()->first == asked_->next_index) {
    const StateChunk next = std::move(asked_->early.extract(asked_->early.begin()).mapped());
    receive_chunk(peer, next, now);
  }
}

void Replication::receive_chunk(const model::Origin& peer, const StateChunk& chunk, Monotonic now) {
  if (chunk.index == 0 && !chunk.head) return;
  progressed_ = now;
  if (chunk.head && !asked_->head_ended) apply_head(peer, *chunk.head);
  asked_->head_ended = asked_->head_ended || !chunk.records.empty();
  const StateChunk::Head& head = asked_->head;
  for (const KeyedRecord& item : chunk.records) {
    head.full ? store_->apply_full_state(item, head.cover) : store_->apply(item, {});
    note_transferred(item.record);
  }
  if (!chunk.last) {
    ++asked_->next_index;
    asked_->progress = now;
    outbox_.send(peer, ChunkApplied{chunk.pull, chunk.index});
    return;
  }
  if (head.full) store_->end_full_state(head.cover);
  knowledge_.merged(peer, head.cover);
  if (applies(Rule::floors_are_sent)) knowledge_.forgot(head.floors);
  asked_.reset();
  patience_.erase(peer);
  merged_.insert(peer);
  if (!has_unnamed_writes()) transferred_ = {};
  apply_waiting();
}

void Replication::note_transferred(const Record& record) {
  for_each_version(record, [this](const Version& version) {
    if (transferred_.clocks().size() < Membership::boots_max) transferred_.raise(version.origin, version.clock);
  });
}

/// Applies a part of the head. The state counts as full, so that records missing from it are dropped, only if the peer
/// has forgotten deletes that this node does not know.
void Replication::apply_head(const model::Origin& peer, const StateChunk::Head& part) {
  StateChunk::Head& head = asked_->head;
  head.cover.raise(part.cover);
  head.floors.raise(part.floors);
  head.full = part.full && (!asked_->known.covers(head.floors) || !applies(Rule::absence_explained));
  if (head.full) store_->begin_full_state(peer, head.floors);
}

Monotonic Replication::patience_with(const model::Origin& peer) const {
  const auto place = patience_.find(peer);
  return place == patience_.end() ? pull_patience_min : place->second;
}

void Replication::compare(const Membership::Member& peer, Monotonic now) {
  knowledge_.correct_overestimate(peer);
  if (asked_) return;
  // After a crash, a node has durable writes that its vector does not name. Only a pull brings them.
  if (!knowledge_.is_behind(peer) && merged_.contains(peer.origin)) return;
  // A peer that did not answer a pull is asked again only if no other peer can help.
  const auto& members = membership_.members();
  const bool better = std::any_of(members.begin(), members.end(), [&](const auto& item) {
    const Membership::Member& other = item.second;
    return other.linked && patience_with(other.origin) < patience_with(peer.origin) && knowledge_.is_behind(other);
  });
  if (!better) pull_from(peer.origin, now);
}

void Replication::pass_time(std::size_t peers, Monotonic now) {
  if (merged_.size() >= membership_.linked()) knowledge_.settle(peers, now);
  std::erase_if(transfers_, [now](const auto& item) { return now - item.second.progress > transfer_patience; });
  if (asked_) {
    Monotonic& patience = patience_.try_emplace(asked_->peer, pull_patience_min).first->second;
    const std::size_t entries = asked_->head.cover.clocks().size() + asked_->head.floors.clocks().size();
    const bool endless = now - asked_->began > pull_max || entries > 4 * Membership::boots_max;
    if (now - asked_->progress > patience || endless) {
      patience = std::min(patience * 2, pull_patience_max);
      asked_.reset();
    }
  }
  std::erase_if(waiting_, [now](const auto& item) { return now - item.second.since > gap_patience; });
}

void Replication::forgot(const Record& record) {
  for_each_version(record, [this](const Version& version) { knowledge_.forgot(version); });
}

bool Replication::may_forget(const Record& record, std::size_t peers, Monotonic now) const {
  if (!applies(Rule::forget_when_all_know)) return true;
  const auto& members = membership_.members();
  if (members.size() < peers && now - began_ <= Membership::member_memory) return false;
  return std::all_of(members.begin(), members.end(), [&](const auto& item) {
    const Membership::Member& member = item.second;
    return now - member.last_beacon > member.memory() || !lacking(record, member.known);
  });
}

}  // namespace muster::core
