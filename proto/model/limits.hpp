#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "proto/model/instance.hpp"

namespace muster::model {

/// The limits of one registration. `config/musterd.toml` documents each, with the same defaults.
struct InstanceLimits {
  std::size_t service_name_bytes = 255;
  std::size_t instance_id_bytes = 512;
  std::size_t field_bytes = 2048;  ///< the limit of all other texts: host name, URLs, VIP lists, zone, data center
  std::size_t metadata_entries = 128;
  std::size_t metadata_key_bytes = 255;
  std::size_t metadata_value_bytes = 4096;
  std::size_t metadata_bytes = 32768;  ///< the limit of all keys and values together, including data center metadata
};

/// An error in one field. `field` is a path with the names of the native API ("metadata.owner"); the Eureka API
/// translates it. `message` says what is wrong, and what is right. `too_large` is true if a limit was exceeded (the
/// native API responds with 413), and false if the value is invalid (400).
struct FieldError {
  std::string field;
  std::string message;
  bool too_large = false;
  std::string_view setting = {};  ///< the one whose limit was exceeded, or empty; of static lifetime
};

/// Checks a name that is stored or replicated: 1 to `bytes_max` bytes of valid UTF-8 without control characters. Every
/// release has required this much. Rules for new input belong in the functions below, never here.
std::optional<FieldError> check_stored_name(std::string_view field, std::string_view name, std::size_t bytes_max);

// Later requests have these names in their paths. So the next two functions also refuse names that some clients cannot
// write there. `docs/native-api.md`, "Names", explains the rules.

/// Checks a service name. It must not have slashes or backslashes, nor be "." or "..". Its case does not matter; see
/// service_key().
std::optional<FieldError> check_service_name(std::string_view name, const InstanceLimits& limits);

/// Checks an instance id. No part between slashes may be "." or "..", and it must not end in "/status" or "/metadata".
std::optional<FieldError> check_instance_id(std::string_view id, const InstanceLimits& limits);

/// Checks all texts and metadata entries of an instance against the limits. Texts must be valid UTF-8. Control
/// characters are allowed in metadata only. JSON returns them unchanged. XML cannot represent them, so its writer
/// replaces them in values and escapes them in keys.
std::optional<FieldError> check_instance(const Instance& instance, const InstanceLimits& limits);

/// Checks one metadata entry of a patch.
std::optional<FieldError> check_metadata_entry(std::string_view key, std::string_view value,
                                               const InstanceLimits& limits);

bool valid_utf8(std::string_view text);

}  // namespace muster::model
