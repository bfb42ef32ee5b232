#include "server/api/v1/search/searches.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <tuple>

#include <boost/container_hash/hash.hpp>

#include "server/api/http/document.hpp"
#include "server/api/lists/json_list.hpp"
#include "server/api/lists/readable_segments.hpp"
#include "server/api/v1/problems.hpp"
#include "server/api/v1/search/hosts.hpp"
#include "server/api/v1/search/pages.hpp"

namespace muster::api::v1 {
namespace {

/// Covers all but the segments, which the view of the registry stands for.
std::uint64_t hash_of_moment(const RegistryMoment& moment) {
  std::size_t hash = moment.isolated ? 1 : 0;
  const auto add = [&hash](const auto&... values) { (boost::hash_combine(hash, values), ...); };
  for (const core::LeasedSegment& leased : moment.segments) add(leased.marks.get());
  for (const GoneService& gone : moment.gone) add(gone.name, gone.since_ms, gone.cancelled);
  for (const FlappingService& service : moment.flapping) add(service.name, service.instances);
  add(moment.disrupted.get());
  for (const auto& known : moment.nodes.all()) add(known.node, known.address);
  for (const AbsentInstance& absent : moment.absent) add(absent.last.get(), absent.orphaned.override_.get());
  return hash;
}

RegistryMoment readable_part(RegistryMoment moment, const ServiceFilter& readable) {
  moment.segments = readable_segments(moment.segments, readable);
  std::erase_if(moment.gone, [&](const GoneService& gone) { return !readable.shows(gone.name); });
  std::erase_if(moment.absent, [&](const AbsentInstance& one) { return !readable.shows(one.orphaned.key.service); });
  return moment;
}

struct EncodedPage : JsonList {
  EncodedPage(Page page, bool compresses, const RegistryMoment& moment) : JsonList(std::move(page.body), compresses) {
    warning = std::move(page.warning);
    hashed.emplace_back(moment.disrupted);
    for (const core::LeasedSegment& leased : moment.segments) hashed.emplace_back(leased.marks);
    for (const AbsentInstance& absent : moment.absent)
      hashed.insert(hashed.end(), {absent.last, absent.orphaned.override_});
    bytes += hashed.capacity() * sizeof(std::weak_ptr<const void>);
  }

  std::vector<std::weak_ptr<const void>> hashed;  ///< so that nothing else gets these addresses
};

}  // namespace

void Searches::summary(const ExchangePtr& exchange, core::WallMs certificate_expiry_ms) {
  add({exchange, [=](const RegistryMoment& moment) { return summary_page(moment, certificate_expiry_ms); }, false,
       std::to_string(certificate_expiry_ms)});
}

void Searches::services(const ExchangePtr& exchange) {
  PageQuery query;
  if (const auto problem = read_services_query(exchange->target.query, query))
    return exchange->respond(problem_response(*problem));
  if (!service_order_) service_order_ = std::make_shared<ServiceOrder>();
  add({exchange,
       [query, order = service_order_](const RegistryMoment& moment) { return services_page(moment, query, *order); }});
}

void Searches::instances(const ExchangePtr& exchange) {
  InstanceQuery query;
  if (const auto problem = read_instance_query(exchange->target.query, query))
    return exchange->respond(problem_response(*problem));
  add({exchange, [query](const RegistryMoment& moment) { return instances_page(moment, query); },
       !query.hosts.empty()});
}

void Searches::hosts(const ExchangePtr& exchange) {
  PageQuery query;
  if (const auto problem = read_hosts_query(exchange->target.query, query))
    return exchange->respond(problem_response(*problem));
  add({exchange, [query](const RegistryMoment& moment) { return hosts_page(moment, query); }, true});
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

void Searches::add(const Search& search) {
  const core::Node& node = registry_.core();
  RegistryMoment moment{node.leased_segments(), gone_services_(), node.names(), node.gauges().isolated};
  moment.flapping = flapping_services_();
  moment.disrupted = disrupted_services_();
  if (search.needs_absent)
    for (core::OrphanedOverride& one : node.orphaned_overrides()) moment.absent.push_back({node.ended(one.key), one});
  const core::RegistryViewPtr view = registry_.registry();
  const std::uint64_t hash = hash_of_moment(moment);
  const ListState state{view, {hash}};
  const bool compresses = accepts_gzip(search.exchange->request);
  const ServiceFilter& readable = search.exchange->request.readable();
  moment.identity = boost::hash_value(std::tuple(view->revision, hash, std::string_view(readable.key())));
  const auto prepare = [&] {
    auto encode = [write = search.write, compresses, readable, of = std::move(moment)](const ListPtr&) {
      return std::make_shared<const EncodedPage>(readable.shows_all() ? write(of) : write(readable_part(of, readable)),
                                                 compresses, of);
    };
    return Encoding{EncodingCost::max(), std::move(encode), ListPriority::filtered};
  };
  const auto done = [exchange = search.exchange](const ListResult& result) {
    exchange->respond(result.list ? json_list_response(exchange->request, result.as<JsonList>())
                                  : problem_response(result.was_refused ? busy_problem() : not_encoded_problem()));
  };
  cache_.at(list_key({search.exchange->request.target, compresses ? "gzip" : "", search.key, readable.key()}))
      ->read(state, prepare, done);
}

}  // namespace muster::api::v1
