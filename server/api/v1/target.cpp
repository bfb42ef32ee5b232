#include "server/api/v1/target.hpp"

#include <utility>

namespace muster::api::v1 {
namespace {

Problem bad_escape(std::string_view in) {
  return {.status = 400,
          .type = "invalid-target",
          .title = "The target cannot be read",
          .detail = "A percent sign must be followed by two hexadecimal digits; encode a plain % as %25.",
          .field = std::string(in),
          .in = in,
          .limit = {}};
}

bool split_path(std::string_view path, std::vector<std::string>& segments) {
  path.remove_prefix(path.starts_with('/') ? 1 : 0);
  if (path.ends_with('/')) path.remove_suffix(1);
  segments.reserve(6);
  const bool has_escapes = path.find('%') != std::string_view::npos;
  for (;;) {
    const auto slash = path.find('/');
    const std::string_view segment = path.substr(0, slash);
    if (!has_escapes)
      segments.emplace_back(segment);
    else if (auto decoded = percent_decode(segment))
      segments.push_back(std::move(*decoded));
    else
      return false;
    if (slash == std::string_view::npos) return true;
    path.remove_prefix(slash + 1);
  }
}

}  // namespace

std::variant<Target, Problem> split_target(std::string_view target) {
  target = target.substr(0, target.find('#'));
  while (target.starts_with("//")) target.remove_prefix(1);
  const auto mark = target.find('?');
  Target out;
  if (!split_path(target.substr(0, mark), out.segments)) return bad_escape("path");
  if (mark != std::string_view::npos && !parse_query(target.substr(mark + 1), /*only_text=*/false, out.query))
    return bad_escape("query");
  return out;
}

}  // namespace muster::api::v1
