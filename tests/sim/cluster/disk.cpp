#include "tests/sim/cluster/disk.hpp"

#include <algorithm>
#include <span>
#include <utility>
#include <variant>

#include "proto/peer/decode.hpp"
#include "proto/peer/encode.hpp"

namespace muster::sim {
namespace {

constexpr std::size_t generations_kept = 2;
constexpr std::size_t records_per_run = 64;
/// How far the stored clock is set ahead of the node's clock: 10 s. A clock value has milliseconds in its upper bits,
/// and a counter in its lower 16 bits.
constexpr std::uint64_t reserved_ahead = std::uint64_t{10'000} << 16;

}  // namespace

void Disk::save(core::Node& node) {
  const core::Snapshot snapshot = node.snapshot();
  known_ports_ = node.known_ports().list();
  std::vector<peer::KeyedRecord> records;
  const auto add = [&](const core::EntryPtr& entry) {
    records.push_back({{*entry->service, entry->id}, entry->record});
  };
  snapshot.live.for_each(add);
  snapshot.dead.for_each(add);
  Generation generation;
  const std::span<const peer::KeyedRecord> all(records);
  for (std::size_t i = 0; i < all.size(); i += records_per_run) {
    const auto run = all.subspan(i, std::min(records_per_run, all.size() - i));
    generation.runs.push_back(peer::encode_records(run));
    generation.removed_by.push_back(peer::encode_removed_by(run));
    generation.unreachable.push_back(peer::encode_unreachable(run));
  }
  for (const peer::KeyedRecord& item : records)
    if (item.record.extensions) generation.extensions[item.key] = item.record.extensions;
  for (const auto& [origin, clock] : snapshot.known.clocks())
    if (clock != model::VersionVector::settled) stored_in_snapshots_.raise(origin, clock);
  generation.known = peer::encode_vector(snapshot.known);
  generation.floors = peer::encode_vector(snapshot.floors);
  generations_.push_front(std::move(generation));
  if (generations_.size() > generations_kept) generations_.pop_back();
}

void Disk::suffer(DiskFate fate) {
  switch (fate) {
    case DiskFate::newest:
      break;
    case DiskFate::stale:
      if (!generations_.empty()) generations_.pop_front();
      break;
    case DiskFate::torn:
      if (!generations_.empty()) generations_.front().floors.pop_back();  // cuts off the last byte of the snapshot
      break;
    case DiskFate::fresh:
      *this = {};
      break;
    case DiskFate::lost:
      generations_.clear();
  }
}

bool Disk::load(core::Node& node, const Generation& generation) const {
  const auto known = peer::decode_vector(generation.known);
  const auto floors = peer::decode_vector(generation.floors);
  if (!std::holds_alternative<peer::VersionVector>(known) || !std::holds_alternative<peer::VersionVector>(floors))
    return false;
  std::vector<peer::KeyedRecord> all;
  for (std::size_t i = 0; i < generation.runs.size(); ++i) {
    auto [records, unusable] = peer::decode_records(generation.runs[i]);
    if (unusable.count > 0 || peer::decode_removed_by(generation.removed_by[i], records).count > 0 ||
        peer::decode_unreachable(generation.unreachable[i], records).count > 0)
      return false;
    all.insert(all.end(), records.begin(), records.end());
  }
  for (peer::KeyedRecord& item : all) {
    if (generation.extensions.contains(item.key)) item.record.extensions = generation.extensions.at(item.key);
    node.restore(item);
  }
  load_rows(node, std::get<peer::VersionVector>(known));
  node.restored(std::get<peer::VersionVector>(known), std::get<peer::VersionVector>(floors));
  return true;
}

void Disk::load(core::Node& node) {
  while (!generations_.empty() && !load(node, generations_.front())) generations_.pop_front();
  if (generations_.empty()) load_rows(node, {});
  for (const core::KnownPort& port : known_ports_) node.restore_port(port);
}

void Disk::load_rows(core::Node& node, const model::VersionVector& known) const {
  for (const auto& [key, record] : rows_)
    if (const auto news = core::lacking(record, known)) node.restore({key, *news});
}

void Disk::put(const std::vector<core::EntryPtr>& entries, const model::VersionVector& known) {
  for (const core::EntryPtr& entry : entries) {
    const core::Record& record = rows_[entry->key()] = entry->record;
    const auto note = [&](const core::Version& version) {
      stored_in_rows_[entry->key()].raise(version.origin, version.clock);
    };
    for (const auto& [origin, clock] : known.clocks())
      if (clock != model::VersionVector::settled) note({clock, origin});
    if (record.registration) note(record.registration->version);
    if (record.tombstone) note(record.tombstone->cancelled);
    if (record.override_) note(record.override_->version);
    for (const auto& members : {record.metadata_overrides, record.extensions})
      if (members)
        for (const auto& [name, member] : *members) note(member.version);
  }
}

bool Disk::has_stored(const core::Key& key, const core::Version& version) const {
  return (stored_in_rows_.contains(key) && stored_in_rows_.at(key).covers(version)) ||
         stored_in_snapshots_.covers(version);
}

void Disk::prepare(core::Settings& settings, Time now, core::WallMs wall_ms) const {
  settings.away = std::chrono::duration_cast<std::chrono::milliseconds>(now - ran_);
  settings.served_before = served_ && std::ranges::none_of(generations_, [](const Generation& each) {
                             return std::holds_alternative<peer::VersionVector>(peer::decode_vector(each.floors));
                           });
  settings.clock_mark = wall_ms < ran_ms_ ? clock_mark_ : 0;
}

void Disk::follow(const core::Node& node, Time now, core::WallMs wall_ms) {
  ran_ = now;
  ran_ms_ = wall_ms;
  served_ = true;
  if (node.clock() > clock_mark_) clock_mark_ = node.clock() + reserved_ahead;
}

std::size_t Disk::bytes() const {
  if (generations_.empty()) return 0;
  std::size_t sum = generations_.front().known.size() + generations_.front().floors.size();
  for (const std::string& run : generations_.front().runs) sum += run.size();
  return sum;
}

}  // namespace muster::sim
