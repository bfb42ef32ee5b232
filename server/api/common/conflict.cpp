#include "server/api/common/conflict.hpp"

namespace muster::api {

std::string conflict_text(const core::Outcome& outcome, bool may_read) {
  return "Another host" + (may_read ? ", at " + outcome.other_host + "," : "") +
         " uses the same id. Only the instance that registered last is listed. Give each instance its own id.";
}

void warn_of_conflict(Response& response, const core::Outcome& outcome, bool may_read) {
  if (!outcome.other_host.empty()) response.add_header("Muster-Warning", conflict_text(outcome, may_read));
}

}  // namespace muster::api
