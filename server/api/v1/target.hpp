#pragma once

#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "server/api/http/problem.hpp"
#include "server/api/http/uri.hpp"

namespace muster::api::v1 {

/// A target of the native API. Names are percent-encoded, slashes too, and `;` has no meaning.
struct Target {
  std::vector<std::string> segments;  ///< decoded; one empty segment at the end (a trailing slash) is left out
  Query query;
};

std::variant<Target, Problem> split_target(std::string_view target);

}  // namespace muster::api::v1
