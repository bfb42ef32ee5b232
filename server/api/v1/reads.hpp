#pragma once

#include <functional>
#include <memory>
#include <string>

#include "server/api/access/access.hpp"
#include "server/api/common/background.hpp"
#include "server/api/common/registry.hpp"
#include "server/api/v1/documents.hpp"
#include "server/api/v1/exchange.hpp"
#include "server/api/v1/list_reads.hpp"
#include "server/api/v1/parameters.hpp"
#include "server/api/v1/search/searches.hpp"
#include "server/api/v1/watches.hpp"

namespace muster::api::v1 {

/// Executes GET and HEAD requests. Runs on the loop of the session; `background` encodes long lists.
class Reads {
 public:
  /// The references must outlive this object.
  Reads(Registry& registry, Background& background, Access& access, Watches& watches, Documents documents)
      : registry_(registry),
        background_(background),
        access_(access),
        lists_(registry, background, watches),
        searches_(registry, background, documents),
        documents_(std::move(documents)) {}

  void services(const ExchangePtr& exchange);
  void service(const ExchangePtr& exchange);
  void instance(const ExchangePtr& exchange);
  void instances(const ExchangePtr& exchange);
  void hosts(const ExchangePtr& exchange);
  void summary(const ExchangePtr& exchange);
  void whoami(const ExchangePtr& exchange);
  void self_preservation(const ExchangePtr& exchange);
  void overrides(const ExchangePtr& exchange);
  void node(const ExchangePtr& exchange);
  void peers(const ExchangePtr& exchange);
  void diff(const ExchangePtr& exchange);
  void alerts(const ExchangePtr& exchange);
  void events(const ExchangePtr& exchange);
  void history(const ExchangePtr& exchange);
  void watchers(const ExchangePtr& exchange);
  void calls(const ExchangePtr& exchange);

 private:
  /// Refuses the request while the registry is incomplete, since the state of the other nodes has not arrived yet.
  /// Returns true if the error was sent.
  bool refused_until_ready(const Exchange& exchange) const;
  void answer_later(const ExchangePtr& exchange, std::function<Response()> encode);

  Registry& registry_;
  Background& background_;
  Access& access_;
  ListReads lists_;
  Searches searches_;
  Documents documents_;
};

}  // namespace muster::api::v1
