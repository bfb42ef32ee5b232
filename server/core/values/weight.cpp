#include "server/core/values/weight.hpp"

#include <optional>
#include <string_view>

#include "server/core/values/copies.hpp"

namespace muster::core {
namespace {

std::uint32_t weight_that_applies(const model::Weight& weight, const model::PayloadView& payload) {
  if (weight.warning == weight.passing) return weight.passing;
  return model::has_check_that_warns(payload) || has_original_that_warns(payload) ? weight.warning : weight.passing;
}

}  // namespace

model::Weight weight_of(const Record& record, const model::PayloadView& payload) {
  return model::weight_of(payload, [&record](std::string_view key) -> std::optional<std::string_view> {
    const auto* const patch = find_patch(record, key);
    if (patch == nullptr) return std::nullopt;
    return patch->value ? std::string_view(*patch->value) : "";
  });
}

std::uint32_t current_weight(const Record& record, const model::PayloadView& payload) {
  return weight_that_applies(weight_of(record, payload), payload);
}

model::Weight weight_of(const Entry& entry, const model::PayloadView& payload) {
  if (!entry.allotment || entry.allotment->share == 0) return weight_of(entry.record, payload);
  return model::weight_of(payload, [&patches = entry.allotment->patches](std::string_view key) {
    const auto patch = patches.find(key);
    return patch == patches.end() ? std::nullopt : std::optional<std::string_view>(patch->second.value);
  });
}

std::uint32_t current_weight(const Entry& entry, const model::PayloadView& payload) {
  return weight_that_applies(weight_of(entry, payload), payload);
}

}  // namespace muster::core
