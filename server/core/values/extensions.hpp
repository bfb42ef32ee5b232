#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <stdexcept>
#include <string_view>

#include "server/core/values/record.hpp"

// The table of all extensions that this release writes into a record. To add one, add a row: set_extension() does not
// compile for a name without one. Names and values are stored and sent to other releases, so their form never changes.
// An extension leaves its record only when the instance registers again after its end, so each kind needs a bound.
namespace muster::core {

enum class ExtensionUse : std::uint8_t {
  note,
  /// It ends a write that another node may have. So it makes its record durable, and stays in a bare removal.
  ends_other_writes,
};

struct ExtensionKind {
  std::string_view name;  ///< if `count_max` is above 1, the beginning of the names
  /// How many one node writes into a record. The sides of a partition may each write that many.
  std::size_t count_max;
  ExtensionUse use = ExtensionUse::note;
  std::size_t per_patched_key = 0;  ///< so many more for each metadata override, whose number has its own limit

  constexpr bool covers(std::string_view other) const {
    return count_max > 1 ? other.starts_with(name) : other == name;
  }
};

/// The comments name the files that explain the values. The first row that covers a name counts.
inline constexpr auto extension_kinds = std::to_array<ExtensionKind>({
    // drains/ledger.hpp
    {"drains", 1, ExtensionUse::ends_other_writes},
    // failure_notes.cpp
    {"address", 1},
    {"appeared", 1},
    {"failure", 1},
    {"heard", 1},
    {"silent", 1},
    {"successors", 1},
    // gateway.cpp
    {"gateway", 1},
    {"gateway_cancel", 1},
    {"gateway_override", 1},
    // inheritance.cpp
    {"heir", 1},
    // metadata_undo.cpp
    {"undone.", 256, ExtensionUse::ends_other_writes, 5},
    // owner_writes.cpp
    {"owner", 1},
    {"owner.cancel", 1, ExtensionUse::ends_other_writes},
    {"repeats", 1},
    {"restart", 1},
    {"rewrite", 1},
    // probe_obstacle.cpp
    {"not_probed", 1},
    // registration_parts.cpp
    {"check.", 32},
    {"checks", 1},
    {"removed.", 32},
    {"result.", 32},
    {"status", 1},
    // replacement.cpp
    {"barred", 1},
    {"left", 1},
    // status_rules.cpp
    {"ended.#", 16, ExtensionUse::ends_other_writes},
    {"ended.", 16, ExtensionUse::ends_other_writes},
    // write_times.cpp
    {"at.", 6, ExtensionUse::note, 1},
    {"since.override", 1},
    {"since.reported", 1},
    {"times", 1},
});

/// A row of the table, which the compiler finds by its name.
class DeclaredExtension {
 public:
  consteval DeclaredExtension(std::string_view name) {
    while (row_ < extension_kinds.size() && extension_kinds.at(row_).name != name) ++row_;
    if (row_ == extension_kinds.size()) throw std::logic_error("add this extension to extension_kinds");
  }
  constexpr const ExtensionKind* operator->() const { return &extension_kinds[row_]; }

 private:
  std::size_t row_ = 0;
};

bool ends_other_writes(std::string_view name);

void set_extension(Record& record, DeclaredExtension kind, MetadataOverride entry);
/// Sets extensions of a kind that has several. The caller keeps to its bound, since only it knows which names it
/// can use again or leave out.
void set_extensions(Record& record, DeclaredExtension kind, model::Extensions entries);

}  // namespace muster::core
