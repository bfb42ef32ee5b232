#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "server/core/node.hpp"
#include "tests/sim/schedule.hpp"

namespace muster::sim {

/// The state of the disk when a process starts.
enum class DiskFate : std::uint8_t {
  newest,  ///< the disk has everything that was saved
  stale,   ///< the newest snapshot is missing
  torn,    ///< the newest snapshot is cut short
  lost,    ///< all snapshots are missing, but not the stored clock; the node knows that it has run before
  fresh,   ///< an empty disk
};

enum class DiskHealth : std::uint8_t { works, fails, hangs };

/// The data directory of a machine: the two newest snapshots, in the format of real files, the durable records, and a
/// stored clock. The stored clock is greater than every version that the node has seen.
class Disk {
 public:
  void save(core::Node& node);
  /// `known` is what the node knew when it handed out the entries.
  void put(const std::vector<core::EntryPtr>& entries, const model::VersionVector& known);
  /// Whether the disk has ever taken this write, or a record in which a later one had replaced it.
  bool has_stored(const core::Key& key, const core::Version& version) const;
  void suffer(DiskFate fate);
  /// Restores the newest readable snapshot, and deletes damaged ones.
  void load(core::Node& node);

  /// Sets the stored values that the node needs at its start.
  void prepare(core::Settings& settings, Time now, core::WallMs wall_ms) const;
  /// Keeps the stored clock ahead of the node's clock. Call it after each step, and before the effects of the step are
  /// sent.
  void follow(const core::Node& node, Time now, core::WallMs wall_ms);

  bool has_snapshot() const { return !generations_.empty(); }
  std::size_t bytes() const;  ///< size of the newest snapshot

 private:
  struct Generation {
    std::vector<std::string> runs;         ///< encoded records
    std::vector<std::string> removed_by;   ///< for each run, who removed its records
    std::vector<std::string> unreachable;  ///< for each run, which of its records are unreachable
    std::map<core::Key, std::shared_ptr<const model::Extensions>> extensions;
    std::string known;
    std::string floors;
  };
  bool load(core::Node& node, const Generation& generation) const;
  void load_rows(core::Node& node, const model::VersionVector& known) const;

  std::deque<Generation> generations_;  ///< newest first
  std::vector<core::KnownPort> known_ports_;
  std::uint64_t clock_mark_ = 0;
  bool served_ = false;
  std::map<core::Key, core::Record> rows_;
  std::map<core::Key, model::VersionVector> stored_in_rows_;
  model::VersionVector stored_in_snapshots_;
  core::WallMs ran_ms_ = 0;  ///< the wall clock at the last step
  Time ran_{0};              ///< the time of the last step
};

}  // namespace muster::sim
