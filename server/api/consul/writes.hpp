#pragma once

#include <functional>
#include <list>
#include <string>

#include "server/api/access/access.hpp"
#include "server/api/consul/agents.hpp"
#include "server/api/consul/unknown_removals.hpp"
#include "server/api/watch/watch_hub.hpp"

namespace muster::api::consul {

/// The handlers of PUT. Every node takes them for every instance.
class Writes {
 public:
  /// The references must outlive this object.
  Writes(Registry& registry, Access& access, WatchHub& hub, const Agents& agents, const Settings& settings)
      : registry_(registry), access_(access), hub_(hub), agents_(agents), settings_(settings) {}

  void register_service(const ExchangePtr& exchange);
  void deregister_service(const ExchangePtr& exchange);
  void maintenance(const ExchangePtr& exchange);
  void register_check(const ExchangePtr& exchange);
  void deregister_check(const ExchangePtr& exchange);
  void update_check(const ExchangePtr& exchange);
  template <model::CheckState state>
  void set_check(const ExchangePtr& exchange) {
    report(exchange, state, exchange->target.parameter("note").value_or(""));
  }

 private:
  /// A request for the instance that has an id.
  struct Search {
    ExchangePtr exchange;
    Agents::By by;
    std::string id;
    Role role;
    std::function<void(const core::Entry&)> found;
    bool may_be_unknown = false;     ///< the response is then 200, and not 404
    core::Incarnation asked_ms = 0;  ///< on the scale of versions
  };

  /// Waits for a registration that may be on its way from another node.
  class Delayed final : public Waiter {
   public:
    Delayed(Writes& writes, Search search);
    void serve() override;

    std::list<Delayed>::iterator in_list;

   private:
    Writes& writes_;
    const Search search_;
  };

  void find(Search search);
  Agents::Match match(const Search& search);
  void finish(const Search& search, const Agents::Match& match);
  void remove_unknown(const Search& search);
  void cancel_all(const ExchangePtr& exchange, std::vector<core::Cancel> commands);
  template <class Read, class Value>
  bool read_body(const Exchange& exchange, Read read, Value& out) const;
  void put_with_known_checks(const ExchangePtr& exchange, wire::Service service);
  void change_checks(const ExchangePtr& exchange, const core::Key& key, const std::string& check_id,
                     const std::function<void(wire::Service&)>& change);
  void put(const ExchangePtr& exchange, wire::Service service, std::shared_ptr<const core::CheckEdit> edit);
  void report(const ExchangePtr& exchange, model::CheckState state, std::string_view note);
  std::function<void(core::Outcome)> responding(const ExchangePtr& exchange);

  Registry& registry_;
  Access& access_;
  WatchHub& hub_;
  const Agents& agents_;
  const Settings& settings_;
  UnknownRemovals unknown_removals_{registry_, agents_};
  std::list<Delayed> delayed_;  ///< at most one for each connection
};

}  // namespace muster::api::consul
