#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace muster::eureka {

struct XmlProblem {
  std::string text;
  bool is_too_deep = false;
};

/// Finds errors that the XML parser would accept: nesting deeper than `depth_max`, a DOCTYPE, references to unknown
/// entities or invalid characters, and invalid UTF-8. Returns the first error, or nothing if there is none. The parser
/// itself checks that tags match.
std::optional<XmlProblem> scan_xml(std::string_view body, int depth_max);

}  // namespace muster::eureka
