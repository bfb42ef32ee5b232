#include "server/api/http/uri.hpp"

#include <algorithm>

#include "proto/model/limits.hpp"

namespace muster::api {
namespace {

bool readable(std::string_view text) {
  return text.find('\0') == std::string_view::npos && model::valid_utf8(text);
}

bool add_parameter(Query& query, std::string_view raw, bool only_text) {
  if (raw.empty()) return true;
  const auto equals = raw.find('=');
  if (is_ascii_without<'%', '+'>(raw)) {  // as nearly every parameter is
    query.emplace_back(raw.substr(0, equals),
                       equals == std::string_view::npos ? std::string_view() : raw.substr(equals + 1));
    return true;
  }
  std::optional<std::string> key = percent_decode(raw.substr(0, equals), true);
  std::optional<std::string> value =
      equals == std::string_view::npos ? std::string() : percent_decode(raw.substr(equals + 1), true);
  if (!key || !value) return false;
  if (only_text && (!readable(*key) || !readable(*value))) return false;
  query.emplace_back(std::move(*key), std::move(*value));
  return true;
}

/// Calls `each` with every part of `text` between separators, until it returns false.
template <class F>
bool split(std::string_view text, char separator, F&& each) {
  for (std::size_t begin = 0;;) {
    const auto end = text.find(separator, begin);
    if (!each(text.substr(begin, end == std::string_view::npos ? end : end - begin))) return false;
    if (end == std::string_view::npos) return true;
    begin = end + 1;
  }
}

}  // namespace

std::optional<std::string_view> Target::parameter(std::string_view key) const {
  const auto found = std::find_if(query.begin(), query.end(), [key](const auto& item) { return item.first == key; });
  if (found == query.end()) return std::nullopt;
  return found->second;
}

[[gnu::flatten]] std::optional<Target> parse_target(std::string_view target) {
  const auto mark = target.find('?');
  Target parsed;
  parsed.path = target.substr(0, mark);
  parsed.segments.reserve(6);
  split(parsed.path, '/', [&](std::string_view segment) {
    if (!segment.empty()) parsed.segments.push_back(segment);
    return true;
  });
  if (mark == std::string_view::npos) return parsed;
  parsed.query.reserve(4);
  if (!parse_query(target.substr(mark + 1), /*only_text=*/true, parsed.query)) return std::nullopt;
  return parsed;
}

bool parse_query(std::string_view text, bool only_text, Query& query) {
  return split(text, '&', [&](std::string_view raw) { return add_parameter(query, raw, only_text); });
}

}  // namespace muster::api
