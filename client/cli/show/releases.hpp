#pragma once

#include <string>
#include <vector>

#include "client/cli/session.hpp"
#include "client/cli/show/troubles.hpp"

// The splits and the avoided instances that GET /v1/alerts lists, as the commands that show services need them.
namespace muster::cli {

/// Null if no node gives the document, since a list is useful without it.
Document try_to_read_alerts(Session& session);

/// Returns the items of a list in GET /v1/alerts that are about this service.
std::vector<Document> items_about(const Document& list, const std::string& service);

/// The node's sentence about the first of these avoided instances, and how many more there are.
std::string avoided_text(const std::vector<Document>& avoided);

/// Returns the row of a service with its `avoided` instances. With one of them, it is at best degraded.
Document with_avoided(const Document& service, const Document& avoided);

/// Returns the summary, with the services counted as `with_avoided` shows them.
Document with_avoided_services(Session& session, const Document& summary, const Document& avoided);

/// The lines of `muster status` about splits. They only explain, since a version that fails has an alert.
std::vector<Trouble> splits_in(const Document& status);

}  // namespace muster::cli
