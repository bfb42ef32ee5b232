#include "tests/sim/cluster/oracles/roaming_reader.hpp"

#include <algorithm>
#include <stdexcept>

#include "server/core/cluster/replication.hpp"
#include "server/core/merge/merge.hpp"

namespace muster::sim {
namespace {

constexpr core::Monotonic patience = 1s;

[[noreturn]] void violated(const core::Key& key, const char* what) {
  throw std::runtime_error("a reader that moves between nodes " + std::string(what) + ' ' + key.service + '/' + key.id +
                           '\n');
}

/// Whether the second record lacks writes of the first, so that readers see an older state.
bool is_older(const core::Record& before, const core::Record& after) {
  // The nodes may have forgotten that the instance was cancelled, so that the same incarnation can register again.
  if (!core::is_live(before) && after.registration && after.registration->version > core::newest(before)) return false;
  const core::Record both = core::merge(before, after);
  if (core::is_live(both) != core::is_live(after)) return true;
  return core::is_live(both) && !core::same_content(both, after);
}

}  // namespace

void RoamingReader::poll(Machine& machine) {
  if (!machine.ready()) return;
  core::Node& node = machine.node();
  const bool lost = may_know_lost_writes(node);
  const bool moves = origin_ != machine.origin();
  const std::optional<core::Update> update = next(machine);
  if (!update) return;
  if (lacking_ && !node.is_behind(*lacking_)) lacking_.reset();
  may_be_old_ = lost || lacking_ || node.gauges().isolated || (moves && knows_more_);
  known_ = node.known();
  knows_more_ = node.shows_more_than_known();
  apply(*update);
  revision_ = update->revision;
  expect_equal(node);
}

/// Whether a boot has ended since the reader last read, and all nodes have agreed on its writes. Some that the reader
/// saw may be lost.
bool RoamingReader::may_know_lost_writes(const core::Node& node) const {
  const auto& clocks = known_.clocks();
  return std::any_of(clocks.begin(), clocks.end(), [&node](const auto& item) {
    return item.second != model::VersionVector::settled && node.known().at(item.first) == model::VersionVector::settled;
  });
}

/// Returns nothing while the node may still catch up with what the reader knows.
std::optional<core::Update> RoamingReader::next(Machine& machine) {
  const core::Node& node = machine.node();
  if (origin_ == machine.origin()) return node.update(services_, revision_);
  const core::Monotonic now = machine.now().monotonic;
  const bool behind = origin_ && node.is_behind(known_);
  if (behind && !waits_since_) waits_since_ = now;
  if (behind && now - *waits_since_ < patience) return std::nullopt;
  waits_since_.reset();
  ++moves_;
  const bool first = !std::exchange(origin_, machine.origin());
  if (behind) lacking_ = known_;
  if (!first && !behind) return node.update(services_, core::Position{known_, {}, knows_more_});
  return node.everything(services_);
}

void RoamingReader::apply(const core::Update& update) {
  if (update.complete) ++full_lists_;
  std::set<core::Key> listed;
  for (const core::ServiceViewPtr& view : update.lists)
    view->for_each([&](const core::EntryPtr& entry) {
      listed.insert(entry->key());
      apply(*entry, /*listed=*/true);
    });
  for (auto& [key, known] : copy_) {
    const bool replaced =
        update.complete || std::any_of(update.lists.begin(), update.lists.end(),
                                       [&](const core::ServiceViewPtr& view) { return view->name == key.service; });
    if (!replaced || listed.contains(key)) continue;
    known.listed = false;
    // The node has said that its list may be old. It replaces the reader's copies, also those that it lacks.
    if (may_be_old_) known.record = {};
  }
  for (const core::InstanceChange& change : update.changes) apply(*change.entry, !change.removed);
}

void RoamingReader::apply(const core::Entry& entry, bool listed) {
  const core::Key key = entry.key();
  const core::Record& record = entry.record;
  const auto known = copy_.find(key);
  // The record of a removed instance shows its last content, which may be without its tombstone.
  const bool comparable = core::is_live(record) == listed;
  if (known != copy_.end() && comparable && !may_be_old_ && is_older(known->second.record, record))
    violated(key, "got an older state of");
  copy_[key] = {record, listed, entry.visible};
}

void RoamingReader::expect_equal(core::Node& node) const {
  const auto follows = [this](const std::string& service) {
    return services_.empty() || std::binary_search(services_.begin(), services_.end(), service);
  };
  std::set<core::Key> at_node;
  for (const core::SegmentPtr& segment : node.registry()->segments) {
    for (const core::EntryPtr& entry : segment->entries) {
      if (!follows(*entry->service)) continue;
      const auto known = copy_.find(entry->key());
      at_node.insert(entry->key());
      if (known == copy_.end() || !known->second.listed) violated(entry->key(), "lacks");
      if (!core::same_content(known->second.record, entry->record)) violated(entry->key(), "has an old copy of");
      if (known->second.status != entry->visible) violated(entry->key(), "has another status of");
    }
  }
  for (const auto& [key, known] : copy_)
    if (known.listed && !at_node.contains(key)) violated(key, "still lists");
}

std::set<std::string> RoamingReader::ids() const {
  std::set<std::string> out;
  for (const auto& [key, known] : copy_)
    if (known.listed) out.insert(key.service + '/' + key.id);
  return out;
}

}  // namespace muster::sim
