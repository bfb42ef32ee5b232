#include "server/app/status/only_preserved_services.hpp"

#include <cstddef>
#include <map>
#include <string_view>

namespace muster::app {

std::vector<std::string> only_preserved_services(const core::Node& node) {
  std::vector<std::string> out;
  if (const core::Gauges gauges = node.gauges(); gauges.preserved == 0 || gauges.isolated) return out;
  std::map<std::string_view, std::size_t> preserved_up;
  for (const core::EntryPtr& entry : node.preserved_instances())
    if (entry->visible == core::Status::up) ++preserved_up[*entry->service];
  for (const auto& [name, count] : preserved_up)
    if (const auto service = node.service(name);
        service && service->counts[static_cast<std::size_t>(core::Status::up)] == count)
      out.emplace_back(name);
  return out;
}

}  // namespace muster::app
