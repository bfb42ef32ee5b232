#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>

#include "proto/model/record.hpp"

// Which instances should get calls, and how many, whatever API has registered them. Any thread.
namespace muster::model {

/// The default of the metadata `weight`. It stands for the weight 1 of Consul and Nacos.
inline constexpr std::uint32_t usual_weight = 100;
inline constexpr std::uint32_t metadata_weight_max = 10'000;

/// Reads the metadata `weight` as the clients do: client/testdata/weights.json has the cases.
std::uint32_t read_weight(std::string_view text);

/// On the scale of the metadata `weight`, but without its upper limit, which Consul's and Nacos's weights may exceed.
struct Weight {
  std::uint32_t passing = usual_weight;
  std::uint32_t warning = usual_weight;  ///< while a check warns
  bool is_overridden = false;            ///< an operator has set it
};

/// Returns what an operator has set a key of the metadata to. The text is empty if the key was removed.
using PatchedValue = std::function<std::optional<std::string_view>(std::string_view key)>;

Weight weight_of(const PayloadView& payload, const PatchedValue& patched);

/// Makes this the weight that all APIs show.
void patch_weight(MetadataOverrides& patches, std::uint32_t weight);

/// Whether an instance that is UP should get calls. `highest` is the highest weight of those that the caller can use.
constexpr bool gets_calls(std::uint32_t weight, std::uint32_t highest) {
  return weight > 0 || highest == 0;
}

}  // namespace muster::model
