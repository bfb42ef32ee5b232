#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "server/core/base/record.hpp"

// The extensions of a record as names and texts. Only this folder may include it.
namespace muster::core {

/// Extensions whose names begin alike. An extension leaves its record only when the instance registers again after its
/// end, so each family needs a bound. Its writer keeps to that, by using names again or leaving some out.
struct ExtensionFamily {
  std::string_view prefix;
  std::size_t count_max;            ///< the sides of a partition may each write that many
  std::size_t per_patched_key = 0;  ///< so many more for each metadata override, whose number has its own limit

  std::string name(std::string_view rest) const { return std::string(prefix).append(rest); }
};

namespace family {
inline constexpr ExtensionFamily patch_log{"undone.", 256, 5};
inline constexpr ExtensionFamily check_definitions{"check.", 32}, check_results{"result.", 32};
inline constexpr ExtensionFamily late_check_removals{"removed.", 32};
inline constexpr ExtensionFamily ended_reasons{"ended.#", 16}, ended_purposes{"ended.", 16};
inline constexpr ExtensionFamily wall_times{"at.", 6, 1};
}  // namespace family

inline constexpr std::string_view ledger_extension = "drains";
inline constexpr std::string_view fact_extension = "fact";

/// Null if the record has none with this name.
const MetadataOverride* find_extension(const Record& record, std::string_view name);
/// Zero if the record has none.
Version version_of_extension(const Record& record, std::string_view name);
void set_extension(Record& record, std::string_view name, MetadataOverride entry);
void set_extensions(Record& record, model::Extensions entries);

/// Stands for a text that may be too long for a name or a value.
std::string decimal_hash(std::string_view text);
/// Removes a decimal number from the front of the text, and the separator if that follows.
std::optional<std::uint64_t> take_decimal(std::string_view& text, char separator = ' ');
/// The same for a time and a comma. It limits the time, since a faulty peer may send one whose sums would overflow.
std::optional<WallMs> take_time(std::string_view& text);

}  // namespace muster::core
