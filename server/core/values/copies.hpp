#pragma once

#include <string_view>

#include "server/core/values/record.hpp"

// What the nodes know of the copies that muster-sync writes. A copy reports the state of its original.
namespace muster::core {

inline constexpr std::string_view prefix_of_copies = "muster-sync.";

inline bool is_id_of_copy(std::string_view id) {
  return id.starts_with(prefix_of_copies);
}

/// The name of the link that has written the copy. Empty for any other id.
inline std::string_view link_of_copy(std::string_view id) {
  if (!is_id_of_copy(id)) return {};
  id.remove_prefix(prefix_of_copies.size());
  return id.substr(0, id.find('.'));
}

/// Whether the record is that of a copy whose original is not UP. Only its link can end that, by registering it again.
inline bool has_original_that_is_not_up(const Key& key, const Record& record) {
  return is_id_of_copy(key.id) && record.registration && record.registration->reported != Status::up;
}

/// A copy has no checks, so its metadata says whether a check of its original warns.
inline bool has_original_that_warns(const model::PayloadView& payload) {
  return registered_value(payload, "muster-warning") == "true";
}

/// The same for an original that is UP only because its service fails open.
inline bool has_original_that_fails(const model::PayloadView& payload) {
  return registered_value(payload, "muster-failing") == "true";
}

}  // namespace muster::core
