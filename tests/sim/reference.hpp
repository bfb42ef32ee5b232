#pragma once

#include <map>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <vector>

#include "server/core/node.hpp"

namespace muster::sim {

/// The state of one key.
struct Row {
  core::Key key;
  bool live = false;
  core::Incarnation incarnation = 0;  ///< the incarnation that readers see
  /// The newest incarnation that was received since the instance was created.
  core::Incarnation newest = 0;
  core::Incarnation rank = 0;  ///< above each incarnation that had the id before the listed one
  std::int64_t dirty_ms = 0;
  core::Monotonic dirty_received{0};
  std::string payload;
  model::Status reported = model::Status::up;
  bool reported_replaced = false;  ///< whether `reported` was set through Eureka's status
  model::LeaseTerms terms;
  core::Monotonic renewed{0};
  std::map<std::string, std::optional<std::string>> metadata_overrides;
  std::set<std::string> undone;  ///< keys of `metadata_overrides`

  std::optional<model::Status> override_value;
  bool override_of_eureka = false;
  std::string override_by;  ///< empty if a registration set the override
  std::optional<core::Monotonic> override_ends;

  std::optional<std::int64_t>
      other_host_dirty_ms;  ///< dirty timestamp of another host that registers under the same id

  core::Monotonic left{0};
  core::Monotonic cancelled_at{0};
  core::Incarnation fenced = 0;
  core::Incarnation barred = 0;         ///< `fenced` at the last cancel that was not the process's own
  core::Incarnation stand_in_left = 0;  ///< the last incarnation below `fenced` that has cancelled itself
  bool left_by_cancel = false;
  bool answered_unknown = false;  ///< whether a heartbeat after the cancel was refused
  bool remembered = false;        ///< whether there is a tombstone

  model::Status visible() const;
  /// Whether the listed incarnation has registered after this later one had ended.
  bool stands_in_for(std::optional<core::Incarnation> other) const { return other > incarnation && other < rank; }
  /// Whether a cancel keeps this registration out.
  bool fences(const core::Register& command) const;
};

/// A second, simple implementation of the registry's rules, written to be easy to read: a list that is searched from
/// end to end, without timers, indices or versions. The test compares it with the real node after every event. It has
/// no self-preservation, and ignores pauses.
class Reference {
 public:
  Reference(core::Settings settings) : settings_(settings) {}

  /// Executes the command and returns its result.
  core::Result execute(const core::Command& command, core::Now now);
  /// Ends leases, overrides and tombstones that expired before `now`.
  void pass_time(core::Monotonic now);

  const std::vector<Row>& rows() const { return rows_; }

 private:
  core::Result execute(const core::Register& command);
  core::Result execute(const core::Renew& command);
  core::Result execute(const core::RenewMany& command);
  core::Result execute(const core::Cancel& command);
  core::Result execute(const core::SetStatus& command);
  core::Result execute(const core::SetOverride& command);
  core::Result execute(const core::ClearOverride& command);
  core::Result execute(const core::PatchMetadata& command);
  core::Result execute(const core::UndoMetadata& command);
  core::Result execute(const core::ReadInstance& command);
  core::Result execute(const core::ReleasePreservation& command);
  /// The model has neither. cluster/splits_test.cpp and cluster/restore_test.cpp test them.
  static core::Result execute(const core::UndoCancel&) { throw std::logic_error("not modelled"); }
  static core::Result execute(const core::PutFact&) { throw std::logic_error("not modelled"); }

  Row* find(const core::Key& key);
  Row& row(const core::Key& key);
  core::Result gone(const Row* row) const;
  void receive_newer(Row& row, std::optional<std::int64_t> dirty_ms);
  void leave(Row& row, bool by_cancel);

  core::Settings settings_;
  core::Now now_;
  std::vector<Row> rows_;
};

}  // namespace muster::sim
