#pragma once

#include <functional>
#include <map>
#include <string>

#include "server/core/base/record.hpp"

// Drains that have an owner, so that one procedure does not end the drain of another.
//
// They are stored in a ledger. While one lasts, Record::override_ is their *summary*: one drain with the latest end. So
// readers, hashes and earlier releases need not know of owners. The override without an owner waits in the ledger
// meanwhile. To change any of them, use merge/draft.hpp.
namespace muster::core {

/// The empty owner stands for the override without an owner, which may have any kind and value.
using OverridesByOwner = std::map<std::string, Override, std::less<>>;

/// The overrides that are set, with and without an owner.
OverridesByOwner overrides_by_owner(const Record& record);
bool has_owned_drains(const Record& record);
/// The override that the record would have if no owner had drained it. It may be null.
model::ShownOverride unowned_override(const Record& record);
/// The caller and the owner of the write that the override results from. Empty if no caller has asked for it.
/// Precondition: there is an override.
std::string author_of_override(const Record& record);
/// Whether the drain of an owner is a copy of its host's. Its member `ends` has the version of that one.
inline bool is_drain_from_host(const Override& owned) {
  return owned.value && owned.ends;
}
bool has_drain_from_host(const Record& record);
/// Returns a record with only the overrides that are set.
Record only_overrides(const Record& record);

/// The last write of each owner to the drains of one instance. An ended drain stays, without a value, so that an
/// earlier write of its owner does not bring it back.
struct DrainLedger {
  OverridesByOwner writes;
  Version all_ended;  ///< the last request to end the drains of all owners

  /// Returns what precedes the damage if the stored ledger is damaged.
  static DrainLedger of(const Record& record);
  /// Zero if the record has no ledger.
  static Version version_in(const Record& record);
  bool is_stored_in(const Record& record) const;
  void store_in(Record& record, const Version& version) const;

  /// Whether the drain of any owner lasts.
  bool has_owners() const;
  Override summary() const;
};

inline bool has_drain_ledger(const Record& record) {
  return record.extensions && DrainLedger::version_in(record);
}

bool is_summary(const Override& override_);
/// Whether both sum up the same drains.
bool same_summary(const Override& a, const Override& b);
/// A summary that has lost its ledger in a rollback is an ordinary drain.
Override as_ordinary(Override override_);

}  // namespace muster::core
