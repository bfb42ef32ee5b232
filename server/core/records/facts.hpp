#pragma once

#include <array>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>

#include "server/core/encoding/facts.hpp"
#include "server/core/records/records.hpp"
#include "server/core/values/command.hpp"

namespace muster::core {

/// Keeps the facts of encoding/facts.hpp, and forgets them by the rules of their kind. Their slots are in the catalog,
/// but are neither live nor tombstones.
class Facts {
 public:
  /// The references must outlive this object.
  Facts(const Settings& settings, const RunningTime& time, Records& records)
      : settings_(settings), time_(time), records_(records) {}

  /// Returns false if there is no room for a further fact of its kind.
  bool put(const PutFact& command);
  /// Replaces the record of a fact with one from a peer or the disk. If that is empty, the slot may be destroyed.
  void install(Slot& slot, Record record);
  void pass_time();

  std::optional<Fact> find(const Key& key) const;
  /// Also those that have ended, the oldest first.
  std::vector<Fact> all_of(FactKind kind) const;
  std::optional<ServiceSplit> split_of(std::string_view service) const;
  template <class Visit>
  void for_each_slot(Visit visit) const {
    for (const Queue& queue : queues_)
      for (const auto& [place, slot] : queue) visit(*slot);
  }
  /// Those that have begun, changed or ended since the last call.
  std::vector<Fact> take_news() { return std::exchange(news_, {}); }

 private:
  /// By the time from which the memory of their kind counts, which `since_ms_` has too, and then by id.
  using Queue = std::map<std::pair<WallMs, std::string>, Slot*>;

  Queue& queue_of(FactKind kind) { return queues_.at(static_cast<std::size_t>(kind)); }
  std::size_t count_max(FactKind kind) const;
  bool make_room(FactKind kind);
  bool is_kept(const Fact& fact) const;
  Fact fact_of(const Slot& slot) const;
  void enqueue(Slot& slot, FactKind kind, WallMs since_ms);
  void dequeue(const Slot& slot, FactKind kind);
  void forget(Slot& slot);
  void apply(const Fact& fact);

  const Settings& settings_;
  const RunningTime& time_;
  Records& records_;
  std::array<Queue, fact_rules.size()> queues_;
  boost::unordered_flat_map<const Slot*, WallMs> since_ms_;
  std::vector<Fact> news_;
};

}  // namespace muster::core
