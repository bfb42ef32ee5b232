#include "proto/model/limits.hpp"

#include <simdjson.h>
#include <algorithm>
#include <cstdint>
#include <cstring>

#include "proto/model/reserve_threshold.hpp"

namespace muster::model {
namespace {

/// Errors do not repeat longer keys, so that responses and log lines stay short.
constexpr std::size_t named_key_bytes_max = 64;

bool has_control(std::string_view text) {
  return std::any_of(text.begin(), text.end(),
                     [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; });
}

/// Whether a text has only characters that are always allowed, as nearly every text does.
bool printable_ascii(std::string_view text) {
  std::uint64_t word = 0, marks = 0;
  if (text.size() < sizeof word)
    return std::all_of(text.begin(), text.end(), [](char c) { return c >= ' ' && c <= '~'; });
  // Eight bytes at a time. The high bit of a byte is set in `word` from 0x80 on, in the sum for 0x7f, and in the
  // difference below 0x20. Only such bytes carry into their neighbours.
  constexpr std::uint64_t ones = 0x0101010101010101;
  const auto mark = [&](std::size_t at) {
    std::memcpy(&word, text.data() + at, sizeof word);
    marks |= word | (word + ones) | (word - 0x20 * ones);
  };
  const std::size_t last = text.size() - sizeof word;
  for (std::size_t at = 0; at < last; at += sizeof word) mark(at);
  mark(last);
  return (marks & 0x80 * ones) == 0;
}

bool has_path_separator(std::string_view name) {
  return name.find('/') != std::string_view::npos || name.find('\\') != std::string_view::npos;
}

/// A limit of bytes, and the setting that has it.
struct Limit {
  std::size_t bytes = 0;
  std::string_view setting = {};
};

FieldError too_long(std::string field, std::size_t size, const Limit& limit) {
  return {std::move(field),
          "is " + std::to_string(size) + " bytes long; at most " + std::to_string(limit.bytes) + " are allowed", true,
          limit.setting};
}

FieldError not_utf8(std::string field) {
  return {std::move(field), "is not valid UTF-8; send text in UTF-8"};
}

FieldError control_character(std::string field) {
  return {std::move(field), "contains a control character; remove it"};
}

std::optional<FieldError> check_characters(std::string_view field, std::string_view text) {
  if (!valid_utf8(text)) return not_utf8(std::string(field));
  if (has_control(text)) return control_character(std::string(field));
  return std::nullopt;
}

std::optional<FieldError> check_text(std::string_view field, std::string_view text, const Limit& limit) {
  if (text.size() > limit.bytes) return too_long(std::string(field), text.size(), limit);
  if (printable_ascii(text)) return std::nullopt;
  if (auto error = check_characters(field, text)) return error;
  if (text.find("\xEF\xBF\xBE") != std::string_view::npos || text.find("\xEF\xBF\xBF") != std::string_view::npos)
    return FieldError{std::string(field), "contains U+FFFE or U+FFFF, which XML cannot represent; remove it"};
  return std::nullopt;
}

FieldError empty_name(std::string_view field) {
  return {std::string(field), "is empty; send a name"};
}

std::optional<FieldError> check_name(std::string_view field, std::string_view name, const Limit& limit) {
  if (name.empty()) return empty_name(field);
  return check_text(field, name, limit);
}

/// Clients and proxies remove "." and ".." from a path before they send it, encoded or not.
std::optional<FieldError> check_parts(std::string_view field, std::string_view name) {
  if (!name.starts_with('.') && !has_path_separator(name)) return std::nullopt;
  for (std::size_t begin = 0; begin <= name.size();) {
    const std::size_t end = std::min(name.find_first_of("/\\", begin), name.size());
    const std::string_view part = name.substr(begin, end - begin);
    if (part == "." || part == "..")
      return FieldError{std::string(field), "has the part '" + std::string(part) +
                                                "', which clients and proxies remove from paths; rename it"};
    begin = end + 1;
  }
  return std::nullopt;
}

/// Returns the last segment of a path that ends in `id`, without slashes after it and without `;name=value`. Returns an
/// empty text if `id` has only one segment.
std::string_view last_segment(std::string_view id) {
  if (!has_path_separator(id)) return {};
  id = id.substr(0, id.find_last_not_of('/') + 1);
  const auto slash = id.rfind('/');
  if (slash == std::string_view::npos) return {};
  id.remove_prefix(slash + 1);
  return id.substr(0, id.find(';'));
}

/// Returns a path such as "metadata.owner", or only the prefix if the key cannot be shown.
std::string entry_path(std::string_view prefix, std::string_view key) {
  std::string path(prefix);
  if (key.size() > named_key_bytes_max || !valid_utf8(key) || has_control(key)) return path;
  return path.append(".").append(key);
}

std::optional<FieldError> check_entry(std::string_view prefix, std::string_view key, std::string_view value,
                                      const InstanceLimits& limits) {
  if (key.size() > limits.metadata_key_bytes) {
    return FieldError{std::string(prefix),
                      "has a key of " + std::to_string(key.size()) + " bytes; at most " +
                          std::to_string(limits.metadata_key_bytes) + " are allowed",
                      true, "instance.metadata_key_bytes"};
  }
  if (!valid_utf8(key)) return FieldError{std::string(prefix), "has a key that is not valid UTF-8; send text in UTF-8"};
  if (value.size() > limits.metadata_value_bytes)
    return too_long(entry_path(prefix, key), value.size(),
                    {limits.metadata_value_bytes, "instance.metadata_value_bytes"});
  if (!valid_utf8(value)) return not_utf8(entry_path(prefix, key));
  return std::nullopt;
}

/// `bytes` counts the keys and values of all maps of the instance so far.
std::optional<FieldError> check_map(std::string_view prefix, const Metadata& entries, const InstanceLimits& limits,
                                    std::size_t& bytes) {
  if (entries.size() > limits.metadata_entries) {
    return FieldError{std::string(prefix),
                      "has " + std::to_string(entries.size()) + " entries; at most " +
                          std::to_string(limits.metadata_entries) + " are allowed",
                      true, "instance.metadata_entries"};
  }
  for (const auto& [key, value] : entries) {
    if (auto error = check_entry(prefix, key, value, limits)) return error;
    bytes += key.size() + value.size();
  }
  if (bytes > limits.metadata_bytes) {
    return FieldError{std::string(prefix),
                      "has " + std::to_string(bytes) + " bytes in keys and values; at most " +
                          std::to_string(limits.metadata_bytes) + " are allowed",
                      true, "instance.metadata_bytes"};
  }
  return std::nullopt;
}

}  // namespace

bool valid_utf8(std::string_view text) {
  constexpr std::size_t short_bytes_max = 64;  // up to this size, a call of simdjson costs more than it saves
  return (text.size() <= short_bytes_max && printable_ascii(text)) || simdjson::validate_utf8(text.data(), text.size());
}

std::optional<FieldError> check_stored_name(std::string_view field, std::string_view name, std::size_t bytes_max) {
  if (name.empty()) return empty_name(field);
  if (name.size() > bytes_max) return too_long(std::string(field), name.size(), {bytes_max});
  return printable_ascii(name) ? std::nullopt : check_characters(field, name);
}

std::optional<FieldError> check_service_name(std::string_view name, const InstanceLimits& limits) {
  if (auto error = check_name("service", name, {limits.service_name_bytes, "instance.service_name_bytes"}))
    return error;
  if (has_path_separator(name))
    return FieldError{"service",
                      "contains a slash or a backslash, which separates the parts of a path; use '-' or '.'"};
  return check_parts("service", name);
}

std::optional<FieldError> check_instance_id(std::string_view id, const InstanceLimits& limits) {
  if (auto error = check_name("id", id, {limits.instance_id_bytes, "instance.instance_id_bytes"})) return error;
  // If a client does not encode the slash, the heartbeats of "a/status" would set the status of "a".
  const std::string_view last = last_segment(id);
  if (last == "status" || last == "metadata")
    return FieldError{"id", "ends in /" + std::string(last) + ", which has another meaning in a path; rename it"};
  if (id.find_first_not_of('/') == std::string_view::npos)
    return FieldError{"id", "has only slashes, which have no meaning in a path; rename it"};
  return check_parts("id", id);
}

std::optional<FieldError> check_instance(const Instance& instance, const InstanceLimits& limits) {
  const std::pair<std::string_view, const std::string&> texts[] = {
      {"host_name", instance.host_name},
      {"address", instance.address},
      {"zone", instance.zone},
      {"vip_address", instance.vip_address},
      {"secure_vip_address", instance.secure_vip_address},
      {"home_page_url", instance.home_page_url},
      {"status_page_url", instance.status_page_url},
      {"health_check_url", instance.health_check_url},
      {"secure_health_check_url", instance.secure_health_check_url},
      {"app_group", instance.app_group},
      {"asg_name", instance.asg_name},
      {"sid", instance.sid},
      {"data_center.name", instance.data_center},
  };
  for (const auto& [field, text] : texts) {
    if (text.empty()) continue;
    if (auto error = check_text(field, text, {limits.field_bytes, "instance.field_bytes"})) return error;
  }

  std::size_t bytes = 0;
  if (auto error = check_map("data_center.metadata", instance.data_center_metadata, limits, bytes)) return error;
  for (const auto& [key, value] : instance.metadata)
    if (auto error = check_reserve_threshold(key, value)) return error;
  return check_map("metadata", instance.metadata, limits, bytes);
}

std::optional<FieldError> check_metadata_entry(std::string_view key, std::string_view value,
                                               const InstanceLimits& limits) {
  return check_entry("metadata", key, value, limits);
}

}  // namespace muster::model
