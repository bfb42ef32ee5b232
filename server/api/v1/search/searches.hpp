#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <utility>

#include "server/api/common/background.hpp"
#include "server/api/common/registry.hpp"
#include "server/api/lists/list_cache.hpp"
#include "server/api/v1/documents.hpp"
#include "server/api/v1/exchange.hpp"

namespace muster::api::v1 {

struct Page;
struct RegistryMoment;
class ServiceOrder;

/// Responds to requests for the summary and for pages. The loop only collects the segments of the registry; the
/// background reads them. Equal requests share a page until the registry changes.
class Searches {
 public:
  /// The references must outlive this object.
  Searches(Registry& registry, Background& background, const Documents& documents)
      : registry_(registry),
        cache_(registry, background),
        gone_services_(documents.gone_services),
        flapping_services_(documents.flapping_services),
        disrupted_services_(documents.disrupted_services) {}

  void summary(const ExchangePtr& exchange, core::WallMs certificate_expiry_ms);
  void services(const ExchangePtr& exchange);
  void instances(const ExchangePtr& exchange);
  void hosts(const ExchangePtr& exchange);
  /// GET /v1/overrides with `host` or `address`.
  void overrides(const ExchangePtr& exchange);

 private:
  struct Search {
    ExchangePtr exchange;
    std::function<Page(const RegistryMoment&)> write;
    bool needs_absent = false;
    std::string key = {};  ///< what the page depends on, besides the target of the request and the registry
  };

  void add(const Search& search);

  Registry& registry_;
  ListCache cache_;
  GoneServices gone_services_;
  FlappingServices flapping_services_;
  DisruptedServices disrupted_services_;
  std::shared_ptr<ServiceOrder> service_order_;  ///< shared with the jobs; null until one needs it
};

}  // namespace muster::api::v1
