#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "server/core/base/record.hpp"

// What the reason and the author of an override tell besides a caller's words. A field could not say it, since fields
// and overrides merge in different orders, and a drain outlives the fields of its instance.
namespace muster::core {

/// Why an override was set.
enum class Purpose : std::uint8_t {
  other,
  inherited,  ///< see merge/inheritance.hpp
  disabling,  ///< see merge/disabling.hpp
  instance_maintenance,
  host_maintenance,  ///< the instance may be in maintenance too: see maintenance.hpp
};
Purpose purpose_of(const Override& override_);
/// How the stored reason of such an override begins.
std::string stored_reason(Purpose purpose);

/// False if a node has written it as a correction.
inline bool has_caller(const Override& override_) {
  return !override_.by.empty();
}

/// The escape is U+2060 WORD JOINER. It has no width.
inline constexpr std::string_view text_escape = "\xe2\x81\xa0";
/// These return a caller's text for storing, so that it is not taken for one of this folder.
std::string escaped_reason(std::string_view text, bool has_owner = false);
std::string escaped_author(std::string_view text);
/// These return a stored text for showing. Releases up to 0.5.0 stored a caller's text unchanged, so a leading U+2060
/// counts as the escape only before a text that needs one.
std::string_view reason_as_written(std::string_view stored);
std::string_view author_as_written(std::string_view stored);
/// Removes a leading U+2060 in any case. Use it for a text that is stored again, which all nodes must compute alike.
inline std::string_view without_escape(std::string_view stored) {
  return stored.substr(stored.starts_with(text_escape) ? text_escape.size() : 0);
}

/// A caller's removal of the drain without an owner, which may end the earlier drains of all owners too.
Override removal_of_drain(std::string by, bool of_all_owners);
bool ends_all_drains(const Override& override_);

// A caller may end an override that has not arrived at this node yet. The record remembers such a request.

void end_unseen_override(Record& record, Purpose purpose, const Version& version);
/// A record remembers the last 16 reasons.
void end_unseen_drain(Record& record, std::string_view reason, const Version& version);
/// Drains outlive their instance, so this copies the reasons that were ended in an earlier life.
void keep_ends_of_drains(Record& record, const Record& before, const Version& version);
/// Whether end_unseen_drain() was called for the reason of this override, after that was set.
bool is_ended_by_reason(const Record& record, const Override& override_);
/// The same for either kind of request.
bool is_ended_by_request(const Record& record, const Override& override_);

}  // namespace muster::core
