#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "server/core/values/record.hpp"

// Undoes metadata overrides. An entry cannot leave a record, since every copy would bring it back. So an undone
// override takes the registered value, which nodes of earlier versions show too. An extension marks it, and a marked
// override is written again whenever the registered value changes. Any other write of the override voids the mark.
namespace muster::core {

/// The names of the marks begin with this.
inline constexpr std::string_view undone_prefix = "undone.";

std::optional<std::string_view> registered_value(const model::PayloadView& payload, std::string_view key);

/// Whether this metadata override of the record only stands for the registered value.
bool is_undone(const Record& record, std::string_view key, const MetadataOverride& entry);

/// The override of this key, or null if there is none or it is undone. It points into the record.
const MetadataOverride* find_patch(const Record& record, std::string_view key);

/// Whether the zone differs only by an undo: the registration has one zone in its metadata, and another that beats it.
/// No other mark changes what readers see. Precondition: there is a registration.
bool is_zone_restored(const Record& record);

/// Undoes the overrides of these keys, or all if no key is given, with a write of this version. Returns false if there
/// is none to undo. Precondition: there is a registration.
bool undo_metadata(Record& record, const std::set<std::string>& keys, const Version& version);

/// Makes that undo win over earlier patches that have not arrived yet.
void undo_unseen_metadata(Record& record, const std::set<std::string>& keys, const Version& version);

/// Notes the patches of this version, so that they outlast a write of correct_patches() at another node.
void note_patches(Record& record, const Version& version, bool heritable);

/// The keys whose present patch was noted as heritable, or is inherited. See inheritance.hpp.
std::set<std::string> heritable_keys(const Record& record);

/// The other keys whose present patch was requested before this version.
std::set<std::string> keys_patched_before(const Record& record, const Version& version);

/// The present patch of this key, if it is inherited. Its version has the clock of the original patch.
std::optional<MetadataOverride> inherited_patch(const Record& record, std::string_view key);

/// Takes over the requests in `earlier` that are later than `after_clock` and than those in `record`, with a write of
/// this version. They keep their times. The patches of `keys` are inherited, and all others count as undone.
void inherit_patches(Record& record, const Record& earlier, const std::set<std::string>& keys,
                     std::uint64_t after_clock, const Version& version);

/// Whether an undone override has another value than the registration, or an override is not as its last request says.
/// Precondition: there is a registration.
bool has_outdated_patches(const Record& record);

/// Corrects those overrides, with a write of this version.
void correct_patches(Record& record, const Version& version);

}  // namespace muster::core
