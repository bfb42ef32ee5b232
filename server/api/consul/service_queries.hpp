#pragma once

#include <list>
#include <string>

#include "server/api/common/registry.hpp"
#include "server/api/consul/exchange.hpp"
#include "server/api/watch/watch_hub.hpp"

namespace muster::api::consul {

/// Responds to agent/service/ID. A request waits while the service has the ContentHash of its parameter `hash`.
class ServiceQueries {
 public:
  /// The references must outlive this object.
  ServiceQueries(Registry& registry, WatchHub& hub, const Settings& settings)
      : registry_(registry), hub_(hub), settings_(settings) {}

  void ask(const Exchange& exchange, const core::Entry& entry);

 private:
  struct Query {
    Responder* responder = nullptr;
    core::Key key = {};
    std::string hash = {};
    core::Monotonic deadline{0};
  };

  class Waiting final : public Waiter, public LongRequest {
   public:
    Waiting(ServiceQueries& all, const WatchNames& names, const std::string& identity, Query query);

    void serve() override;
    void on_client_gone() override { all_.waiting_.erase(in_list); }
    void on_drain() override;

    std::list<Waiting>::iterator in_list;

   private:
    ServiceQueries& all_;
    const WatchPlaces::Place place_;
    Query query_;
  };

  Response response_with(const core::Entry& entry) const;

  Registry& registry_;
  WatchHub& hub_;
  const Settings& settings_;
  std::list<Waiting> waiting_;  ///< they count as watchers
};

}  // namespace muster::api::consul
