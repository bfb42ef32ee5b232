#include "server/api/v1/search/searches.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <string>

#include "server/api/http/document.hpp"
#include "server/api/v1/problems.hpp"
#include "server/api/v1/search/hosts.hpp"
#include "server/api/v1/search/pages.hpp"

namespace muster::api::v1 {

void Searches::summary(const ExchangePtr& exchange, core::WallMs certificate_expiry_ms) {
  add({exchange, [=](const RegistryMoment& moment) { return summary_page(moment, certificate_expiry_ms); }});
}

void Searches::services(const ExchangePtr& exchange) {
  PageQuery query;
  if (const auto problem = read_services_query(exchange->target.query, query))
    return exchange->respond(problem_response(*problem));
  add({exchange, [query](const RegistryMoment& moment) { return services_page(moment, query); }});
}

void Searches::instances(const ExchangePtr& exchange) {
  InstanceQuery query;
  if (const auto problem = read_instance_query(exchange->target.query, query))
    return exchange->respond(problem_response(*problem));
  add({exchange, [query](const RegistryMoment& moment) { return instances_page(moment, query); },
       !query.hosts.empty()});
}

void Searches::overrides(const ExchangePtr& exchange) {
  static constexpr std::array<std::string_view, 2> names{"host", "address"};
  for (const auto& [name, value] : exchange->target.query)
    if (std::ranges::count(names, name) == 0)
      return exchange->respond(problem_response(query_problem(name, "Only host and address can be combined here.")));
  InstanceQuery query;
  if (const auto problem = read_instance_query(exchange->target.query, query))
    return exchange->respond(problem_response(*problem));
  add({exchange, [query](const RegistryMoment& moment) { return Page{overrides_on_hosts(moment, query), {}}; }, true});
}

void Searches::add(Search search) {
  if (waiting_.size() >= waiting_max) return search.exchange->respond(problem_response(busy_problem()));
  waiting_.push_back(std::move(search));
  start_next();
}

void Searches::start_next() {
  while (!running_ && !waiting_.empty()) {
    const ExchangePtr exchange = waiting_.front().exchange;
    const auto response = std::make_shared<Response>(problem_response(not_encoded_problem()));
    const core::Node& node = registry_.core();
    std::vector<AbsentInstance> absent;
    if (waiting_.front().needs_absent)
      for (core::OrphanedOverride& one : node.orphaned_overrides()) absent.push_back({node.ended(one.key), one});
    // Only the job owns the moment, so that segments which are outdated by then are freed in the background.
    auto job = [search = std::move(waiting_.front()), response,
                moment = RegistryMoment{node.leased_segments(), gone_services_(), node.names(), node.gauges().isolated,
                                        std::move(absent)}] {
      Page page = search.write(moment);
      const std::string etag = api::etag_of(page.body);
      *response = document_response(search.exchange->request, etag, std::move(page.body), "application/json");
      add_warning(*response, page.warning);
    };
    waiting_.pop_front();
    running_ = true;
    const auto done = [this, exchange, response] {
      running_ = false;
      exchange->respond(std::move(*response));
      start_next();
    };
    if (background_.run(std::move(job), done)) return;
    running_ = false;
    exchange->respond(problem_response(busy_problem()));
  }
}

}  // namespace muster::api::v1
