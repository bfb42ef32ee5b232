#include "config/deprecated_keys.hpp"

#include <array>
#include <string_view>

namespace muster::config {
namespace {

DeprecatedKey renamed(std::string_view old_name, std::string_view new_name) {
  const Key* replacement = find_key(new_name);
  DeprecatedKey deprecated{*replacement, replacement};
  deprecated.key.name = old_name;
  return deprecated;
}

}  // namespace

std::span<const DeprecatedKey> deprecated_keys() {
  static const std::array all = {
      renamed("self_preservation.hold_max_service_s", "self_preservation.preserve_max_service_s"),
      renamed("self_preservation.hold_max_infrastructure_s", "self_preservation.preserve_max_infrastructure_s"),
      renamed("limits.dormant_overrides", "limits.orphaned_overrides"),
      renamed("limits.overlay_entries", "limits.metadata_override_entries"),
      renamed("limits.overlay_bytes", "limits.metadata_override_bytes"),
      renamed("http.long_answers", "http.long_responses"),
  };
  return all;
}

}  // namespace muster::config
