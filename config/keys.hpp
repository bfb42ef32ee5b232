#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "config/settings.hpp"
#include "config/value.hpp"

// The table of settings. The loader, the reload, the effective configuration in GET /v1/node and the test of
// `musterd.toml` use it. A new setting needs a member in Settings, a line in this table and an entry in `musterd.toml`.
// An optional part has its own struct and table.
namespace muster::config {

enum class Reload : std::uint8_t {
  yes,  ///< takes effect on SIGHUP
  no,   ///< needs a restart
};

enum class Shown : std::uint8_t {
  yes,
  no,                   ///< a secret: logs and documents show only whether it is set
  addresses,            ///< without what stands before an @, which is a mistake
  urls_with_passwords,  ///< without the passwords
};

enum class InCluster : std::uint8_t {
  may_differ,  ///< it concerns only one node, such as its size
  equal,       ///< if it differs, clients or instances are treated differently, depending on their node
};

struct Key {
  std::string_view name;  ///< "section.key", units last: "lease.duration_s"
  Reload reload = Reload::yes;
  std::int64_t min = 0;  ///< smallest value of a number; not used for strings and lists
  std::int64_t max = 0;  ///< largest value of a number, most bytes of a string, or most entries of a list
  /// An additional check of a string, or of each entry of a list. Returns null if `text` is allowed. Otherwise returns
  /// the end of an error message, such as "must be HOST:PORT".
  const char* (*refuse)(std::string_view text) = nullptr;
  Value (*read)(const Settings& settings) = nullptr;
  /// Precondition: `value` is of the type of read() and within the range.
  void (*write)(Settings& settings, const Value& value) = nullptr;
  Shown shown = Shown::yes;
  InCluster in_cluster = InCluster::may_differ;
};

using Keys = std::span<const Key>;

/// The keys that belong to no optional part, in the order of `musterd.toml`.
Keys general_keys();

/// Returns the general keys and these, in the order of `musterd.toml`: those of parts follow the section [eureka].
std::vector<Key> with_general_keys(Keys of_parts);

/// Returns null if there is no such key.
const Key* find_key(std::string_view name, Keys keys = general_keys());

/// Returns the name of the key's environment variable: "MUSTER_LEASE_DURATION_S" for "lease.duration_s".
std::string environment_name(const Key& key);

Value default_value(const Key& key);

/// The value as logs, `--check-config` and GET /v1/node show it: "(set)" for a secret that is not empty, and
/// URLs without their passwords.
Value shown(const Key& key, const Value& value);

/// Checks the type and the range of a value. Returns nothing if it can be set. Otherwise returns the end of an error
/// message, such as "must be 1 to 86400".
std::optional<std::string> refusal(const Key& key, const Value& value);

/// The allowed values: "1 to 86400", "true or false", ….
std::string range_text(const Key& key);

}  // namespace muster::config
