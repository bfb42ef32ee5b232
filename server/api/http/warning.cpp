#include "server/api/http/warning.hpp"

namespace muster::api {

std::string comma_warning(std::string_view what, std::string_view name, std::string_view advice) {
  if (name.find(',') == std::string_view::npos) return {};
  return std::string("Nothing was found. The comma in ")
      .append(what)
      .append(" was read as part of one name. ")
      .append(advice);
}

void add_warning(Response& response, std::string_view warning) {
  if (!warning.empty()) response.add_header("Muster-Warning", warning);
}

std::string comma_warning(const core::Key& key) {
  const std::string warning = comma_warning("the id", key.id, "Request each instance on its own.");
  return warning.empty() ? comma_warning("the service", key.service, "Request each service on its own.") : warning;
}

}  // namespace muster::api
