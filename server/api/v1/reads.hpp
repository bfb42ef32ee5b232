#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "server/api/background.hpp"
#include "server/api/registry.hpp"
#include "server/api/v1/documents.hpp"
#include "server/api/v1/exchange.hpp"
#include "server/api/v1/parameters.hpp"
#include "server/api/v1/watches.hpp"

namespace muster::api::v1 {

/// Executes GET and HEAD requests. Runs on the loop of the session; `background` encodes long lists.
class Reads {
 public:
  /// The references must outlive this object.
  Reads(Registry& registry, Background& background, Watches& watches, Documents documents)
      : registry_(registry), background_(background), watches_(watches), documents_(std::move(documents)) {}

  void services(const ExchangePtr& exchange);
  void service(const ExchangePtr& exchange);
  void instance(const ExchangePtr& exchange);
  void self_preservation(const ExchangePtr& exchange);
  void overrides(const ExchangePtr& exchange);
  void node(const ExchangePtr& exchange);
  void peers(const ExchangePtr& exchange);
  void diff(const ExchangePtr& exchange);
  void events(const ExchangePtr& exchange);

 private:
  /// Refuses the request while the registry is incomplete, since the state of the other nodes has not arrived yet.
  /// Returns true if the error was sent.
  bool refused_until_ready(const Exchange& exchange) const;
  void answer_later(const ExchangePtr& exchange, std::function<Response()> encode);
  void wait(const ExchangePtr& exchange, ListQuery query);
  const std::string& tag_of(const core::ServiceViewPtr& view, const Filter& filter);
  bool respond_if_new(const ExchangePtr& exchange, const Filter& filter, bool last);
  void respond(const ExchangePtr& exchange, const core::ServiceViewPtr& view, const std::string& etag,
               const Filter& filter);
  void list(const ExchangePtr& exchange, const core::ServiceViewPtr& view, const std::string& etag);
  void filtered(const ExchangePtr& exchange, const core::ServiceViewPtr& view, const std::string& etag, Filter filter);

  Registry& registry_;
  Background& background_;
  Watches& watches_;
  Documents documents_;
  core::ServiceViewPtr tagged_view_;
  std::map<Filter, std::string> tags_;  ///< of that view
};

}  // namespace muster::api::v1
