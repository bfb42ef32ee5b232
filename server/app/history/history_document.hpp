#pragma once

#include <string>

#include "server/api/v1/history_query.hpp"
#include "server/app/history/packed_events.hpp"

namespace muster::app::history {

/// Returns the body of GET /v1/history, and uses up the events. Safe on any thread.
std::string history_document(PackedEvents& events, const Coverage& coverage, const api::v1::HistoryQuery& query);

}  // namespace muster::app::history
