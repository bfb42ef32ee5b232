#include "config/unknown.hpp"

#include <algorithm>
#include <optional>
#include <vector>

#include "config/nearest.hpp"
#include "config/value.hpp"
#include "proto/model/ascii.hpp"

namespace muster::config {
namespace {

constexpr std::string_view where_all_are = "config/musterd.toml explains every key, and GET /v1/node lists them";

/// Returns an empty text if the key is in no section.
std::string_view section_of(std::string_view name) {
  const auto dot = name.find('.');
  return dot == std::string_view::npos ? std::string_view{} : name.substr(0, dot);
}

std::vector<std::string> sections(Keys keys) {
  std::vector<std::string> out;
  for (const Key& key : keys) {
    const std::string_view section = section_of(key.name);
    if (!section.empty() && (out.empty() || out.back() != section)) out.emplace_back(section);
  }
  return out;
}

std::optional<std::string> nearest_key(std::string_view name, Keys keys) {
  std::vector<std::string> names;
  for (const Key& key : keys) names.emplace_back(key.name);
  return nearest(name, names);
}

std::string keys_in(std::string_view section, Keys keys) {
  std::string out;
  for (const Key& key : keys)
    if (section_of(key.name) == section)
      out.append(out.empty() ? "" : ", ").append(key.name.substr(section.size() + 1));
  return out;
}

std::string variables_in(std::string_view section, Keys keys) {
  std::string out;
  for (const Key& key : keys)
    if (section_of(key.name) == section) out.append(out.empty() ? "" : ", ").append(environment_name(key));
  return out;
}

/// Converts "MUSTER_LEASE_DURATION" to "lease.duration". The underscore becomes a dot only after the name of a section.
std::string key_text(std::string_view variable, Keys keys) {
  std::string text = model::to_lower(variable.substr(variable.find('_') + 1));
  for (const std::string& section : sections(keys))
    if (text.starts_with(section) && std::string_view(text).substr(section.size()).starts_with('_'))
      text[section.size()] = '.';
  return text;
}

}  // namespace

bool is_section(std::string_view name, Keys keys) {
  const auto all = sections(keys);
  return std::find(all.begin(), all.end(), name) != all.end();
}

std::string unknown_key(std::string_view name, Keys keys) {
  if (is_section(name, keys)) {
    const std::string section(name);
    return config::quoted(name) + " is a section and takes no value of its own: write its keys below a line [" +
           section + "]; they are " + keys_in(name, keys);
  }
  const std::string unknown = "unknown key " + config::quoted(name) + "; ";
  if (const auto key = nearest_key(name, keys)) return unknown + "did you mean " + config::quoted(*key) + "?";
  if (name.find('.') == std::string_view::npos)
    if (const auto section = nearest(name, sections(keys)))
      return unknown + "did you mean the section [" + *section + "]?";
  const std::string_view section = section_of(name);
  if (is_section(section, keys))
    return unknown + "the keys in [" + std::string(section) + "] are " + keys_in(section, keys);
  return unknown + std::string(where_all_are);
}

std::string unknown_variable(std::string_view name, Keys keys) {
  const std::string text = key_text(name, keys);
  if (is_section(text, keys))
    return config::quoted(name) + " names a section; its variables are " + variables_in(text, keys);
  const std::string unknown = "unknown variable " + config::quoted(name) + "; ";
  if (const auto key = nearest_key(text, keys))
    return unknown + "did you mean " + config::quoted(environment_name(*find_key(*key, keys))) + "?";
  const std::string_view section = section_of(text);
  if (is_section(section, keys)) return unknown + "the variables of its section are " + variables_in(section, keys);
  return unknown + std::string(where_all_are);
}

}  // namespace muster::config
