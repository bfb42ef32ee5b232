#include "server/api/eureka/negotiate.hpp"

#include <algorithm>

#include "proto/model/ascii.hpp"
#include "proto/model/utf8.hpp"
#include "server/api/http/content.hpp"

namespace muster::api::eureka {
namespace {

using model::equal_ignoring_case;

/// Where `word` (lower case) begins in `text`, in any case.
std::size_t find_ignoring_case(std::string_view text, std::string_view word) {
  const auto found = std::search(text.begin(), text.end(), word.begin(), word.end(),
                                 [](char a, char b) { return model::lower(a) == b; });
  return found == text.end() ? std::string_view::npos : static_cast<std::size_t>(found - text.begin());
}

std::string_view charset_of(std::string_view content_type) {
  const auto name = find_ignoring_case(content_type, "charset=");
  if (name == std::string_view::npos) return {};
  const std::string_view value = content_type.substr(name + 8);
  return trimmed(value.substr(0, value.find(';')), " \t\"");
}

}  // namespace

std::optional<Format> choose_format(std::string_view accept, Preference preference) {
  if (accept.empty()) return Format::xml;
  if (accept == "application/json" || accept == "*/json") return Format::json;
  const int json = accept_quality(accept, "application/json");
  const int xml = accept_quality(accept, "application/xml");
  if (json == 0 && xml == 0) return std::nullopt;
  if (json == 0 || xml == 0) return json == 0 ? Format::xml : Format::json;
  if (preference == Preference::mentioned)
    return find_ignoring_case(accept, "json") == std::string_view::npos ? Format::xml : Format::json;
  if (json != xml) return json > xml ? Format::json : Format::xml;
  return find_ignoring_case(accept, "application/json") < find_ignoring_case(accept, "application/xml") ? Format::json
                                                                                                        : Format::xml;
}

std::optional<Format> choose_format(const Request& request, std::string_view accept, Preference preference) {
  if (const auto format = choose_format(accept, preference)) return format;
  if (const auto format = choose_format(joined_header(request, "Accept"), preference)) return format;
  return request.method == Method::get ? std::nullopt : std::optional(Format::xml);
}

Form list_form(const Request& request) {
  const Format format = *choose_format(request, request.header("Accept"), Preference::mentioned);
  const bool compact = equal_ignoring_case(request.header("X-Eureka-Accept"), "compact");
  return {format, compact ? Shape::compact : Shape::full, accepts_gzip(request)};
}

bool is_latin1(const Request& request) {
  return equal_ignoring_case(charset_of(request.header("Content-Type")), "iso-8859-1");
}

Format sniff_format(std::string_view body) {
  const auto begin = body.find_first_not_of(" \t\r\n\xef\xbb\xbf");
  return begin != std::string_view::npos && body[begin] == '<' ? Format::xml : Format::json;
}

std::string latin1_to_utf8(std::string_view text) {
  std::string out;
  out.reserve(text.size() + text.size() / 8);
  for (const char c : text) model::append_utf8(out, static_cast<unsigned char>(c));
  return out;
}

}  // namespace muster::api::eureka
