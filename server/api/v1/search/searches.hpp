#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <utility>

#include "server/api/common/background.hpp"
#include "server/api/common/registry.hpp"
#include "server/api/v1/documents.hpp"
#include "server/api/v1/exchange.hpp"

namespace muster::api::v1 {

struct Page;
struct RegistryMoment;

/// Responds to requests for the summary and for pages. The loop only collects the segments of the registry; the
/// background reads them. It gets one search at a time, so that the lists which programs wait for can come between.
class Searches {
 public:
  static constexpr std::size_t waiting_max = 256;

  /// The references must outlive this object.
  Searches(Registry& registry, Background& background, GoneServices gone_services)
      : registry_(registry), background_(background), gone_services_(std::move(gone_services)) {}

  void summary(const ExchangePtr& exchange, core::WallMs certificate_expiry_ms);
  void services(const ExchangePtr& exchange);
  void instances(const ExchangePtr& exchange);
  /// GET /v1/overrides with `host` or `address`.
  void overrides(const ExchangePtr& exchange);

 private:
  struct Search {
    ExchangePtr exchange;
    std::function<Page(const RegistryMoment&)> write;
    bool needs_absent = false;
  };

  void add(Search search);
  void start_next();

  Registry& registry_;
  Background& background_;
  GoneServices gone_services_;
  std::deque<Search> waiting_;
  bool running_ = false;
};

}  // namespace muster::api::v1
