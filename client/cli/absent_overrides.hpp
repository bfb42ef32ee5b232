#pragma once

#include <vector>

#include "client/cli/session.hpp"

// A drain outlives its instance. Only its service, its id and its host are known then.
namespace muster::cli {

/// Returns the status overrides of instances that are not registered, as rows with `service`, `id` and `override`:
/// those of SERVICE, or all.
std::vector<Document> absent_overrides(Session& session, const Arguments& arguments);

struct SelectedAbsent {
  std::vector<Document> rows = {};
  /// Drains that the selection may cover, but nobody can tell: it asks for a zone, say, or their host is unknown.
  std::vector<Document> doubtful = {};
};

SelectedAbsent select_absent(Session& session, const Arguments& arguments);

/// Says how to select the doubtful ones.
std::string doubtful_text(const std::vector<Document>& doubtful);

}  // namespace muster::cli
