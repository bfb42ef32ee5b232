#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "server/core/encoding/patch_log.hpp"
#include "server/core/values/record.hpp"

// Patches of the metadata. For each key, the last request counts: a patch, its undo, or the undo of all keys.
//
// An override cannot leave a record, since every copy would bring it back. So an undo writes the registered value, and
// nodes write it again when that value changes. Such a write has a new version but is no request, so the requests are
// kept in a log. Precondition of all functions: there is a registration. Their writes get `version`.
namespace muster::core {

/// Logs the overrides that have this version as requested.
void log_patches(Record& record, const Version& version, bool heritable);
/// Undoes the patches of these keys, or all if no key is given. Returns false if there is none to undo.
bool undo_metadata(Record& record, const std::set<std::string>& keys, const Version& version);
/// Logs that undo as requested, so that it also wins over earlier patches that have not arrived yet.
void log_undo(Record& record, const std::set<std::string>& keys, const Version& version);
/// For clients that change their metadata by registering. If the registration has given a key another value than the
/// payload `before`, its override takes this value. If it has removed a key whose override only repeated its value, the
/// key is removed.
void follow_changed_metadata(Record& record, std::string_view before);

/// Whether an override is not as the last request for its key says. Two histories lead to that:
///
/// * An operator undoes a patch at node A, which writes the registered value. The instance registers another value at
///   node B. After the merge, the undo hides the new value.
/// * An operator patches the key at node C. Then node A corrects the first history, and its write beats that patch.
bool has_outdated_patches(const Record& record);
void correct_patches(Record& record, const Version& version);

/// Call it when `record` is `original` written anew. Its patches then keep the times of their requests, so that a later
/// one wins which this node has missed.
void keep_times_of_patches(Record& record, const Record& original, const Version& version);

/// The keys whose present patch is heritable or inherited. See inheritance.hpp.
std::set<std::string> heritable_keys(const Record& record);
/// The other keys whose present patch was requested before this version.
std::set<std::string> keys_patched_before(const Record& record, const Version& version);
/// The present patch of this key, if it is inherited. Its version has the clock of the original patch.
std::optional<MetadataOverride> inherited_patch(const Record& record, std::string_view key);
/// Takes over the requests in `earlier` that are later than `after_clock` and than those in `record`. They keep their
/// times. The patches of `keys` are inherited, and all others count as undone.
void inherit_patches(Record& record, const Record& earlier, const std::set<std::string>& keys,
                     std::uint64_t after_clock, const Version& version);

}  // namespace muster::core
