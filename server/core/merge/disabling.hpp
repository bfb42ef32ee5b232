#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "server/core/values/command.hpp"

namespace muster::core {

/// An operator can *disable* an instance, as in Nacos. Unlike a drain, that does not keep out a process that takes the
/// address hours later. It is stored twice: as an override of the kind `status`, which readers obey, and as a heritable
/// patch, which outlasts a quick restart. These functions keep the two in line. Each needs a live instance.
struct Disabling {
  /// For how long an instance may be away and still inherit.
  static constexpr WallMs memory_ms = 60'000;

  std::string_view enabled_key;      ///< its patch is "true" or "false"
  std::string_view was_enabled_key;  ///< it is patched if the instance had not disabled itself before

  /// Appends the commands for the override. If `enabled` is not given, they end only a disabling, and with
  /// `enables_by_default` also one that the instance has registered itself.
  void set_enabled(const Entry& entry, std::optional<bool> enabled, bool enables_by_default,
                   std::vector<Command>& commands) const;

  /// An operator disables an instance and then drains it, which replaces the override. If the drain runs out, the
  /// instance is disabled again. If an operator ends the override, the patch is undone too.
  std::vector<Command> after_end_of_override(const Entry& entry) const;

  /// A disabled instance is removed at node A, which ends the override. It registers again at node B, which has not
  /// heard of that. The merge has the patch without the override. So the instance is disabled again, or its heritable
  /// patches end if it was away for too long.
  std::vector<Command> after_unseen_removal(const Entry& entry) const;
};

/// Whether it was the removal of the instance that ended its status override.
bool has_override_ended_with_instance(const Record& record);

}  // namespace muster::core
