#pragma once

#include <chrono>
#include <optional>

#include "server/core/merge/draft.hpp"

// Writes that correct a merged record in which an earlier write has won, or a write is missing. Several nodes may
// correct it at once: they write the same content, which needs no further correction.
namespace muster::core {

/// What a node knows of an instance beyond its record.
class LocalKnowledge {
 public:
  /// Whether the node has ever had this write.
  virtual bool has_had(const Version& write) const = 0;
  /// Whether it has forgotten a removal that may have ended this write.
  virtual bool may_have_forgotten(const Version& write) const = 0;

  /// The merged record `ended` says that the instance is gone. Returns the node where it still renews, if any.
  virtual std::optional<model::Origin> renewing_at(const Record& ended) const = 0;
  /// Whether it has renewed after the removals that the sender of the last full state has forgotten.
  virtual bool has_renewed_since_forgotten() const = 0;
  virtual void count_lease_taken_back() = 0;

  // Asked only if the instance was live and checked before the merge. health/checks.hpp documents them.
  virtual bool passed_before_removal(const Version& removal) const = 0;
  virtual bool apply_later_reports(Record& merged) const = 0;
  virtual bool fails_only_behind_partition(const Record& merged) const = 0;

 protected:
  ~LocalKnowledge() = default;
};

/// `merged` has writes of other nodes, and is about to replace `before` at this one.
Record corrected(Record merged, const Record& before, LocalKnowledge& local, const VersionSource& versions);

// If any of these holds, the node must forget `ended` before it merges, or the new life would get the old patches.

/// Node A removes a patched instance, forgets the tombstone, and registers the instance anew. This node still has the
/// tombstone and the patches when the `news` arrive.
bool follows_forgotten_cancel(const Record& ended, const Record& news);
/// The same after an eviction, which any node may have written. So only its age can show that it was forgotten.
bool follows_forgotten_eviction(const Record& ended, const Record& news, std::chrono::milliseconds retention);
/// A snapshot of this node has an ended life. The node forgot that, and then stored a `later` life in its database. Now
/// it starts, and reads both.
bool was_forgotten_before(const Record& ended, const Record& later, std::chrono::milliseconds retention);

/// Owners drain an instance, and the node is rolled back to 0.3.0. There an operator ends or replaces what looks like
/// one drain. After the next upgrade, this returns the version before which the owners' drains must end. Otherwise
/// zero.
Version end_of_drains_in_rollback(const Record& stored);

}  // namespace muster::core
