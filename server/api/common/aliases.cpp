#include "server/api/common/aliases.hpp"

#include "proto/model/service_alias.hpp"

namespace muster::api {

core::ServiceViewPtr Aliases::service(std::string_view name) {
  if (core::ServiceViewPtr named = registry_.service(name); named || !model::has_form_of_alias(name)) return named;
  if (const core::ServicesViewPtr all = registry_.services(); names_hash_ != all->names_hash) {
    names_hash_ = all->names_hash;
    keys_.clear();
    for (const core::ServicesView::Group& group : all->groups) {
      for (const core::ServiceSummary& summary : *group) {
        if (summary.size == 0 || !model::is_odd_name(*summary.name)) continue;
        // If two have the same alias, all nodes choose the same one.
        std::string& key = keys_[model::alias_of(*summary.name)];
        if (key.empty() || *summary.name < key) key = *summary.name;
      }
    }
  }
  const auto found = keys_.find(name);
  return found == keys_.end() ? nullptr : registry_.service(found->second);
}

}  // namespace muster::api
