#include "proto/model/tags.hpp"

#include <algorithm>

#include <simdjson.h>

#include "proto/model/ascii.hpp"
#include "proto/model/escape.hpp"

namespace muster::model {

std::vector<std::string> read_tags(std::string_view text) {
  std::vector<std::string> out;
  thread_local simdjson::dom::parser parser;
  if (simdjson::dom::array items; text.starts_with('[') && !parser.parse(text.data(), text.size()).get(items)) {
    for (const simdjson::dom::element item : items)
      if (std::string_view tag; !item.get(tag)) out.emplace_back(tag);
    return out;
  }
  while (!text.empty()) {
    const std::string_view tag = text.substr(0, text.find(','));
    text.remove_prefix(std::min(tag.size() + 1, text.size()));
    if (const std::string_view name = trimmed(tag, " "); !name.empty()) out.emplace_back(name);
  }
  return out;
}

std::string tags_text(std::span<const std::string> tags) {
  std::string out = "[";
  for (const std::string& tag : tags) {
    append_json_escaped(out.append(out.size() > 1 ? ",\"" : "\""), tag);
    out += '"';
  }
  return out + ']';
}

bool has_tag(std::span<const std::string> tags, std::string_view wanted) {
  return std::ranges::any_of(tags, [&](const std::string& tag) { return equal_ignoring_case(tag, wanted); });
}

}  // namespace muster::model
