#include "server/core/merge/late_removals.hpp"

#include "server/core/encoding/dated_writes.hpp"
#include "server/core/encoding/maintenance.hpp"
#include "server/core/merge/check_parts.hpp"

namespace muster::core {

std::vector<Command> late_removal(const Entry& entry, VersionMs requested_ms) {
  if (requested_ms <= time_of(registered_version(entry.record))) return {};
  std::vector<Command> out{Cancel{.key = entry.key(), .as_of_ms = requested_ms}};
  if (const Maintenance maintenance = Maintenance::of(entry.record); maintenance && !maintenance.of_host)
    out.emplace_back(ClearOverride{entry.key()});
  return out;
}

std::optional<Register> late_removal_of_check(const Entry& entry, const std::string& id, VersionMs requested_ms) {
  if (requested_ms == 0 || requested_ms <= time_of(version_of_check(entry.record, id))) return std::nullopt;
  return Register{.key = entry.key(),
                  .payload = model::with_checks(*entry.record.registration->payload, {}),
                  .check_edit = std::make_shared<const CheckEdit>(CheckEdit{{id}, /*only_checks=*/true, requested_ms})};
}

}  // namespace muster::core
