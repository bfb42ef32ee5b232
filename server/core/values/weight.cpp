#include "server/core/values/weight.hpp"

#include <optional>
#include <string_view>

#include "server/core/values/copies.hpp"

namespace muster::core {

model::Weight weight_of(const Record& record, const model::PayloadView& payload) {
  return model::weight_of(payload, [&record](std::string_view key) -> std::optional<std::string_view> {
    const auto* const patch = find_patch(record, key);
    if (patch == nullptr) return std::nullopt;
    return patch->value ? std::string_view(*patch->value) : "";
  });
}

std::uint32_t current_weight(const Record& record, const model::PayloadView& payload) {
  const model::Weight weight = weight_of(record, payload);
  if (weight.warning == weight.passing) return weight.passing;
  return model::has_check_that_warns(payload) || has_original_that_warns(payload) ? weight.warning : weight.passing;
}

std::uint32_t current_weight(const Entry& entry, const model::PayloadView& payload) {
  return entry.has_share() ? entry.allotment->weight : current_weight(entry.record, payload);
}

}  // namespace muster::core
