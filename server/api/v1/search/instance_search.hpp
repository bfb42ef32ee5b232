#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "server/api/v1/search/page_query.hpp"
#include "server/api/v1/search/service_rows.hpp"

namespace muster::api::v1 {

struct FoundInstance {
  const core::Entry* entry = nullptr;
  InstanceFacts facts;
  core::LeaseMark lease;
  std::size_t rank = 0;  ///< as in PageCursor
  bool is_exact = false;
};

/// How many instances of a service match.
struct ServiceMatches {
  std::string_view service;
  std::size_t matched = 0;
  std::size_t matched_up = 0;
};

/// Refers to the moment that was searched.
struct Findings {
  Counts counts;                         ///< of all matches
  std::size_t exact = 0;                 ///< the exact ones among them; only in the order `match`
  std::vector<ServiceMatches> services;  ///< those with a match, ordered by name
  std::vector<FoundInstance> rows;       ///< the first ones after the cursor; more than the limit if there are more
};

/// Safe on any thread.
Findings find_instances(const RegistryMoment& moment, const InstanceQuery& query);

}  // namespace muster::api::v1
