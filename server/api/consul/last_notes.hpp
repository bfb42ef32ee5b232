#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "server/api/common/registry.hpp"

namespace muster::api::consul {

/// The notes of reports that have not changed the state of their TTL. Some programs put the time into each, and a
/// stored note goes to all nodes and wakes all watchers. So most stay at the node that got them, as they stay at
/// Consul's agent. It keeps one note for each check, and forgets those of removed checks when their number has doubled.
class LastNotes {
 public:
  /// The registry must outlive this object.
  explicit LastNotes(Registry& registry) : registry_(registry) {}

  /// Returns true if the report's note is kept here, and must not be stored. `stored` is the check that it names.
  bool hold_back(const core::Entry& entry, const model::Check& stored, const core::CheckReport& report);
  /// The entry, or a copy with the notes that are held back.
  core::EntryPtr applied_to(core::EntryPtr entry) const;

 private:
  struct Held {
    std::optional<std::string> note = {};
    core::Version of_result = {};  ///< a later stored result makes the note obsolete
    /// Each stored note of a failure moves it ahead by a period, so that a few can follow each other at once.
    core::Monotonic paid_until{0};
  };

  bool may_store(Held& held, model::CheckState state);
  void forget_removed();

  Registry& registry_;
  std::map<std::pair<core::Key, std::string>, Held> held_;
  std::size_t size_after_forgetting_ = 0;
};

}  // namespace muster::api::consul
