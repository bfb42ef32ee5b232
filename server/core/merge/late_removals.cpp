#include "server/core/merge/late_removals.hpp"

#include <utility>

#include "server/core/base/hybrid_clock.hpp"
#include "server/core/encoding/dated_writes.hpp"
#include "server/core/encoding/maintenance.hpp"
#include "server/core/merge/check_parts.hpp"
#include "server/core/merge/patches.hpp"
#include "server/core/values/status_rules.hpp"

namespace muster::core {
namespace {

/// The instance has registered again after the request. It stays, but what would have ended with it must end.
std::vector<Command> end_of_earlier_life(const Entry& entry, VersionMs requested_ms) {
  const Record& record = entry.record;
  const Version requested{HybridClock::clock_at(static_cast<WallMs>(requested_ms)), {}};
  std::vector<Command> out;
  if (auto keys = keys_patched_before(record, requested); !keys.empty())
    out.emplace_back(UndoMetadata{entry.key(), std::move(keys)});
  const Maintenance maintenance = Maintenance::of(record);
  if (maintenance && !maintenance.of_host && maintenance.of_instance.since_ms < requested_ms)
    out.emplace_back(ClearOverride{entry.key()});
  // Nacos's offline state is a status with heritable patches. It must outlast a quick restart, so it stays.
  if (has_status_override(record) && first_set(*unowned_override(record)) < requested && heritable_keys(record).empty())
    out.emplace_back(ClearOverride{.key = entry.key(), .kind = OverrideKind::status});
  return out;
}

}  // namespace

std::vector<Command> late_removal(const Entry& entry, VersionMs requested_ms) {
  if (requested_ms == 0) return {};
  if (requested_ms <= time_of(registered_version(entry.record))) return end_of_earlier_life(entry, requested_ms);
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
