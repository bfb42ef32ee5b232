#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "proto/consul/filter/selectors.hpp"

namespace muster::consul {

/// The parameter `filter`, or a part of it. The default one selects everything.
struct Filter {
  static constexpr std::size_t bytes_max = 2048, comparisons_max = 64, depth_max = 16;
  enum class Kind : std::uint8_t { all_of, any_of, none_of, equals, contains, is_empty };

  Kind kind = Kind::all_of;
  std::vector<Filter> parts = {};  ///< of the first three kinds

  // Of the others, which are comparisons:
  const Field* field = nullptr;
  std::optional<std::string> key = {};  ///< in the metadata
  std::string value = {};
  /// Differs from `none_of` for an instance with several checks, of which one must meet the comparison.
  bool is_negated = false;

  bool selects(const Item& item) const;
  /// The NAME if the filter requires `Service == NAME` of all that it selects.
  std::optional<std::string> required_service() const;
};

/// Returns the filter, or what is wrong with it.
std::variant<Filter, std::string> parse_filter(std::string_view text, ItemForm form);

}  // namespace muster::consul
