#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "server/app/events/event_search.hpp"

namespace muster::app {

using AddressOfNode = std::function<std::string(std::uint64_t node)>;

/// What a search has covered.
struct EventCoverage {
  store::EventReach reach = {};
  std::vector<store::EventGap> gaps = {};
  std::vector<std::uint64_t> lost = {};  ///< the last number of each run of events that was lost
  bool partial = false;                  ///< the search has ended before EventSearch::unread()
};

// The names in the API.
std::string_view to_string(Finding finding);
std::string_view to_string(store::EventGap::Reason reason);

/// Returns the body of GET /v1/events.
std::string events_document(const EventSearch& search, const EventCoverage& coverage, const model::Origin& self,
                            const AddressOfNode& address_of);

}  // namespace muster::app
