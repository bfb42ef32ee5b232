#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "proto/model/escape.hpp"
#include "proto/model/payload.hpp"
#include "proto/model/utf8.hpp"

// Functions that the JSON and the XML writer share.
namespace muster::eureka {

using model::append_json_escaped;
using model::append_utf8;
using model::append_xml_escaped;
using model::decode_utf8;
using model::Decoded;
using model::OptionalText;

void append_number(std::string& out, std::int64_t number);

/// Java's readers store seconds in an int.
inline constexpr std::int64_t seconds_max = 2147483647;

inline constexpr std::string_view empty_map_class = "java.util.Collections$EmptyMap";
inline constexpr std::string_view amazon_class = "com.netflix.appinfo.AmazonInfo";
inline constexpr std::string_view default_class = "com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo";

/// Returns the name of a data center as it is written. Java's readers know only three names and fail on any other, so
/// all others become the default.
std::string_view shown_data_center(std::string_view name);

/// Whether compact documents keep this entry of Amazon's metadata.
bool compact_keeps(std::string_view amazon_key);

/// Java's readers treat `@class` as type information: as a metadata key it would choose the class that they create.
inline bool is_type_key(std::string_view key) {
  return key == "@class";
}

inline std::string_view shown_host_name(const model::PayloadView& payload) {
  return payload.host_name.empty() ? payload.address : payload.host_name;
}

/// Returns `text`, which is the value of `field`, or nothing if the field was not registered.
inline std::optional<std::string_view> shown_text(const model::PayloadView& payload, OptionalText field,
                                                  std::string_view text) {
  if (text.empty() && !payload.empty_texts.has(field)) return std::nullopt;
  return text;
}

/// Returns `instanceId` as it was registered.
inline std::optional<std::string_view> shown_id(const model::PayloadView& payload, std::string_view id) {
  return payload.id_given ? id : shown_text(payload, OptionalText::instance_id, {});
}

/// Appends a metadata key as an element name, with escapes that Eureka's readers reverse. `_` becomes `__`, and `$`
/// becomes `_-`. `:` and all characters that a name cannot have become `_.` and four hex digits per UTF-16 unit.
/// Appends nothing if the key is empty.
void append_xml_name(std::string& out, std::string_view key);

/// Returns the key for which append_xml_name() wrote `name`.
std::string decode_xml_name(std::string_view name);

}  // namespace muster::eureka
