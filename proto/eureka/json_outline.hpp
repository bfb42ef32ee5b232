#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

// Splits JSON into its parts without reading them. A parser refuses a whole document because of one bad text or number,
// but a batch or a list must lose only the instance that has it. So only quotes, brackets and separators are checked.
// The parts are views of the argument.
namespace muster::eureka {

class JsonMembers {
 public:
  /// Returns nothing if the text is not one object.
  static std::optional<JsonMembers> of(std::string_view text);
  /// The JSON of the last member with this name. Empty if there is none, or if it is null.
  std::string_view operator[](std::string_view name) const;

 private:
  std::vector<std::pair<std::string_view, std::string_view>> members_;
};

/// Returns the JSON of each element, or nothing if the text is not one array.
std::optional<std::vector<std::string_view>> json_elements(std::string_view text);

/// Rewrites JSON that Eureka's server accepts but our parser refuses. It removes text after the first document, and
/// puts numbers into quotes that the parser would round or refuse (fractions, exponents, more than 18 digits); the
/// readers treat a number and its text alike. Invalid JSON stays invalid.
std::string simplify_json(std::string_view body);

}  // namespace muster::eureka
