#pragma once

#include <optional>
#include <vector>

#include "server/api/common/corrector.hpp"
#include "server/api/nacos/settings.hpp"
#include "server/core/merge/disabling.hpp"

// A *mark* is what an operator sets for an instance through Nacos's API: whether it is enabled, its weight, and further
// metadata. It wins over what the instance registers. It is stored as overrides, with three more that tell which of
// them belong to it. Drains and other overrides are no part of it.
namespace muster::api::nacos {

struct MarkUpdate {
  std::optional<bool> enabled = {};
  std::optional<double> weight = {};
  model::Metadata metadata = {};
  enum class Kind {
    replace,           ///< what it does not name gets Nacos's default: enabled, weight 1, no metadata
    replace_metadata,  ///< this and the following keep what they do not name
    add_metadata,
    remove_metadata,
  } kind = Kind::add_metadata;
};

/// Appends the commands for a live instance, which Nacos's clients see as `shown`.
std::optional<wire::Failure> update_mark(const core::Entry& entry, const wire::HostOut& shown, const MarkUpdate& update,
                                         const model::InstanceLimits& limits, std::vector<core::Command>& commands);

// These apply the two corrections of core::Disabling.
Corrector::Rule marks_after_removals();
Corrector::Rule marks_after_drains();

/// Lets the mark of a live instance win over its new registration.
void keep_mark(const core::Entry& entry, core::Register& registration);

/// Gives a registration the mark of the instance that has ended with its id, also one that only another node knows yet.
void inherit_mark(const core::Record& ended, core::Register& registration);

}  // namespace muster::api::nacos
