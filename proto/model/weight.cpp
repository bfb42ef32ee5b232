#include "proto/model/weight.hpp"

#include <algorithm>
#include <cmath>
#include <optional>

#include "proto/model/number.hpp"

namespace muster::model {
namespace {

constexpr double exact_weight_max = 65'535;  // Consul's; that of Nacos is lower
// These APIs keep their own numbers in the metadata, beside `weight`.
constexpr std::string_view nacos_weight_key = "nacos-weight";
constexpr std::string_view consul_weights_key = "consul-weights";  // "PASSING WARNING"

bool consists_of(std::string_view text, std::string_view letters) {
  return !text.empty() && text.find_first_not_of(letters) == std::string_view::npos;
}

/// Converts the weight of Consul or Nacos with which the text begins.
std::uint32_t read_exact_weight(std::string_view text) {
  const auto number = leading_number<double>(text, 1);
  if (std::isnan(number) || number < 0) return usual_weight;
  if (number == 0) return 0;
  return static_cast<std::uint32_t>(std::max(std::lround(std::min(number, exact_weight_max) * usual_weight), 1L));
}

/// The exact weight counts if the metadata `weight` is what its limit has left of it.
std::uint32_t without_limit(std::uint32_t limited, std::uint32_t exact) {
  return limited == metadata_weight_max ? std::max(limited, exact) : limited;
}

std::optional<std::string_view> registered_weight_text(const PayloadView& payload, std::string_view key) {
  const auto found = std::ranges::find(payload.metadata, key, &decltype(payload.metadata)::value_type::first);
  return found == payload.metadata.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace

std::uint32_t read_weight(std::string_view text) {
  const bool negative = text.starts_with('-');
  if (negative || text.starts_with('+')) text.remove_prefix(1);
  if (const std::size_t dot = text.find('.'); dot != std::string_view::npos)
    return consists_of(text.substr(0, dot), "0") && consists_of(text.substr(dot + 1), "0") ? 0 : usual_weight;
  if (!consists_of(text, "0123456789")) return usual_weight;
  std::uint32_t weight = 0;
  for (const char digit : text)
    weight = std::min(weight * 10 + static_cast<std::uint32_t>(digit - '0'), metadata_weight_max);
  return negative ? std::min(weight, 1U) : weight;
}

void patch_weight(MetadataOverrides& patches, std::uint32_t weight) {
  patches["weight"].value = std::to_string(weight);
  patches.erase(std::string(nacos_weight_key));
}

Weight weight_of(const PayloadView& payload, const PatchedValue& patched) {
  const auto overridden = patched("weight");
  std::uint32_t passing =
      read_weight(overridden ? *overridden : registered_weight_text(payload, "weight").value_or(""));
  if (const auto text = overridden ? patched(nacos_weight_key) : registered_weight_text(payload, nacos_weight_key)) {
    // A program may have its own metadata `weight`, as Dubbo does. Nacos's 0 stops the calls all the same.
    const std::uint32_t exact = read_exact_weight(*text);
    passing = exact == 0 && !overridden ? 0 : without_limit(passing, exact);
  }
  std::uint32_t warning = passing;
  if (const auto text = registered_weight_text(payload, consul_weights_key)) {
    const std::uint32_t exact = std::max(read_exact_weight(*text), 1U);
    if (!overridden) passing = without_limit(passing, exact);
    const double product = static_cast<double>(passing) * read_exact_weight(text->substr(text->find(' ') + 1));
    warning = static_cast<std::uint32_t>(std::min(std::ceil(product / exact), exact_weight_max * usual_weight));
  }
  return {passing, warning, overridden.has_value()};
}

}  // namespace muster::model
