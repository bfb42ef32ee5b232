#include "server/api/http/service_filter.hpp"

#include <xxhash.h>

#include <algorithm>
#include <map>
#include <utility>

namespace muster::api {

/// What a filter shows of one group of a core::ServicesView.
struct ShownGroup {
  core::ServicesView::Group services;  ///< null if there are none
  core::ServiceSummary total;
  core::ContentHash names_hash;
};
using ShownGroups = std::map<std::weak_ptr<const void>, ShownGroup, std::owner_less<>>;

namespace {

template <class Total>
void add_summary(Total& total, const core::ServiceSummary& more) {
  total.hash += more.hash;
  total.size += more.size;
  for (std::size_t status = 0; status < more.counts.size(); ++status) total.counts[status] += more.counts[status];
}

ShownGroup shown_group(const std::vector<core::ServiceSummary>& group, const ServiceFilter& filter) {
  ShownGroup out;
  std::vector<core::ServiceSummary> services;
  for (const core::ServiceSummary& service : group) {
    if (service.size == 0 || !filter.shows(*service.name)) continue;
    services.push_back(service);
    add_summary(out.total, service);
    const XXH128_hash_t hash = XXH3_128bits(service.name->data(), service.name->size());
    out.names_hash += {hash.low64, hash.high64};
  }
  if (!services.empty()) out.services = std::make_shared<const std::vector<core::ServiceSummary>>(std::move(services));
  return out;
}

}  // namespace

struct ServiceFilter::Limit {
  std::vector<std::string> patterns;
  std::string key;

  // The last selection of services. These belong to the registry loop.
  std::weak_ptr<const core::ServicesView> source;
  core::ServicesViewPtr selected;
  ShownGroups groups;
};

ServiceFilter::ServiceFilter(std::vector<std::string> patterns) : limit_(std::make_shared<Limit>()) {
  std::sort(patterns.begin(), patterns.end());
  limit_->key = "only";                                                                 // never empty
  for (const std::string& pattern : patterns) limit_->key.append(",").append(pattern);  // no pattern has a comma
  limit_->patterns = std::move(patterns);
}

bool ServiceFilter::matches(std::string_view service) const {
  return matches_any(limit_->patterns, service);
}

std::string_view ServiceFilter::key() const {
  return limit_ ? limit_->key : std::string_view();
}

core::ServicesViewPtr ServiceFilter::select(const core::ServicesViewPtr& all) const {
  if (!limit_) return all;
  if (limit_->source.lock() == all) return limit_->selected;
  const auto view = std::make_shared<core::ServicesView>();
  const auto totals = std::make_shared<core::RegistryView>();
  totals->revision = all->registry->revision;
  view->registry = totals;
  ShownGroups earlier = std::exchange(limit_->groups, {});
  for (const core::ServicesView::Group& group : all->groups) {
    const auto known = earlier.find(group);
    const ShownGroup& shown = limit_->groups[group] =
        known != earlier.end() ? std::move(known->second) : shown_group(*group, *this);
    if (!shown.services) continue;
    view->groups.push_back(shown.services);
    view->size += shown.services->size();
    view->names_hash += shown.names_hash;
    add_summary(*totals, shown.total);
  }
  limit_->source = all;
  return limit_->selected = view;
}

}  // namespace muster::api
