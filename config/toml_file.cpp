#include "config/toml_file.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include <toml++/toml.h>

namespace muster::config {
namespace {

/// Keys are nested at most one table deep: "section.key".
constexpr int depth_max = 1;

/// The most dots in a key. Each dot nests one table deeper, and destroying tens of thousands of nested tables would
/// exhaust the stack.
constexpr std::size_t dots_max = 16;

std::string_view other_type_name(const toml::node& node) {
  switch (node.type()) {
    case toml::node_type::table:
      return table_type;
    case toml::node_type::array:
      return "a list with other values than strings";
    case toml::node_type::floating_point:
      return "a number with a fraction";
    case toml::node_type::date:
      return "a date";
    case toml::node_type::time:
      return "a time";
    case toml::node_type::date_time:
      return "a date with time";
    case toml::node_type::none:
    case toml::node_type::string:
    case toml::node_type::integer:
    case toml::node_type::boolean:
      break;
  }
  return "something else";
}

std::variant<Value, OtherType> to_value(const toml::node& node) {
  if (const auto* flag = node.as_boolean()) return Value(flag->get());
  if (const auto* number = node.as_integer()) return Value(number->get());
  if (const auto* text = node.as_string()) return Value(text->get());
  if (const auto* list = node.as_array()) {
    Texts texts;
    for (const toml::node& element : *list) {
      const auto* text = element.as_string();
      if (text == nullptr) return OtherType{std::string(other_type_name(node))};
      texts.push_back(text->get());
    }
    return Value(std::move(texts));
  }
  return OtherType{std::string(other_type_name(node))};
}

void collect(const toml::table& table, const std::string& prefix, int depth, std::vector<FileEntry>& out) {
  for (const auto& [key, node] : table) {
    std::string name = prefix + std::string(key.str());
    const toml::table* inner = node.as_table();
    if (inner != nullptr && depth < depth_max && !inner->empty()) {
      collect(*inner, name + ".", depth + 1, out);
      continue;
    }
    const auto line = key.source().begin ? key.source().begin.line : node.source().begin.line;
    out.push_back(FileEntry{std::move(name), to_value(node), line});
  }
}

/// Refuses names with too many dots. Dots in strings and comments do not count. Each line is checked on its own, so a
/// line of a multi-line string can be refused too. No key needs such a string.
std::optional<FileError> refuse_depth(std::string_view text) {
  std::uint32_t line = 1;
  std::size_t dots = 0;
  char inside = 0;  // the quote of the string around this position, '#' in a comment, or 0
  bool escaped = false;
  for (const char c : text) {
    if (c == '\n') {
      ++line;
      dots = 0;
      inside = 0;
      escaped = false;
    } else if (inside != 0) {
      if (c == inside && inside != '#' && !escaped) inside = 0;
      escaped = inside == '"' && c == '\\' && !escaped;
    } else if (c == '#' || c == '"' || c == '\'') {
      inside = c;
    } else if (c == '=' || c == ',' || c == '{') {
      dots = 0;
    } else if (c == '.' && ++dots > dots_max) {
      return FileError{"a name has more than " + std::to_string(dots_max) + " dots", line};
    }
  }
  return std::nullopt;
}

/// The library repeats a value that it cannot read, which may be a secret without its quotes.
std::string without_value(std::string_view description) {
  if (description.contains("' is not representable") || description.contains("' could not be interpreted"))
    return "a number has more than 64 bits";
  const bool repeats_word = description.contains("parsing boolean") || description.contains("expected 'inf'") ||
                            description.contains("expected 'nan'");
  return std::string(repeats_word ? description.substr(0, description.find(", saw '")) : description);
}

}  // namespace

std::variant<std::vector<FileEntry>, FileError> read_toml(std::string_view text) {
  if (auto error = refuse_depth(text)) return *error;
  std::vector<FileEntry> entries;
  try {
    collect(toml::parse(text), "", 0, entries);
  } catch (const toml::parse_error& error) {  // Debian's build of the library throws exceptions
    return FileError{without_value(error.description()), error.source().begin.line};
  }
  std::stable_sort(entries.begin(), entries.end(),
                   [](const FileEntry& a, const FileEntry& b) { return a.line < b.line; });
  return entries;
}

}  // namespace muster::config
