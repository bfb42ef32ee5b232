#pragma once

#include <functional>
#include <list>
#include <optional>
#include <string>
#include <vector>

#include "proto/consul/read.hpp"
#include "server/api/access/access.hpp"
#include "server/api/consul/agents.hpp"
#include "server/api/consul/catalog_plan.hpp"
#include "server/api/consul/last_notes.hpp"
#include "server/api/consul/maintained_hosts.hpp"
#include "server/api/consul/unknown_removals.hpp"
#include "server/api/watch/watch_hub.hpp"

namespace muster::api::consul {

/// The handlers of PUT. Every node takes them for every instance.
class Writes {
 public:
  /// Connects to a port within `checks.allow`, and later calls the function with the result.
  using TryPort =
      std::function<void(const std::string& host, std::uint16_t port, std::function<void(const model::CheckResult&)>)>;

  /// The references must outlive this object.
  Writes(Registry& registry, Access& access, WatchHub& hub, const Agents& agents, LastNotes& notes,
         const Settings& settings, TryPort try_port)
      : registry_(registry),
        access_(access),
        hub_(hub),
        agents_(agents),
        notes_(notes),
        settings_(settings),
        try_port_(std::move(try_port)) {}

  void register_service(const ExchangePtr& exchange);
  void deregister_service(const ExchangePtr& exchange);
  void maintenance(const ExchangePtr& exchange);
  void host_maintenance(const ExchangePtr& exchange);
  void register_in_catalog(const ExchangePtr& exchange);
  void deregister_in_catalog(const ExchangePtr& exchange);
  void register_check(const ExchangePtr& exchange);
  void deregister_check(const ExchangePtr& exchange);
  void update_check(const ExchangePtr& exchange);
  template <model::CheckState state>
  void set_check(const ExchangePtr& exchange) {
    report(exchange, state, exchange->target.parameter("note").value_or(""));
  }
  /// Warns of a request that is refused for its parameter `dc`, if it is a registration.
  void note_other_datacenter(const Exchange& exchange, const std::string& datacenter);

 private:
  using Replaced = std::vector<core::EntryPtr>;  ///< the same instance at its earlier addresses

  /// A request for the instance that has an id.
  struct Search {
    ExchangePtr exchange;
    Agents::By by;
    std::string id;
    Role role;
    std::function<void(const core::Entry&)> found;
    bool may_be_unknown = false;  ///< the response is then 200, and not 404
    core::VersionMs asked_ms = 0;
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

  static void refuse_field(const Exchange& exchange, const model::FieldError& error);
  static core::Cancel removal_of(core::Key key);
  static void put_check(wire::Service& service, model::Check check);

  void find(Search search);
  Agents::Match match(const Search& search);
  void finish(const Search& search, const Agents::Match& match);
  void remove_unknown(const Search& search);
  void execute_and_respond(const ExchangePtr& exchange, std::vector<core::Command> commands);
  /// Responds, and returns false, if the body is refused.
  bool read_body(Exchange& exchange, const std::function<wire::Reading(std::string_view, int)>& read);
  void follow_plan(const ExchangePtr& exchange, const std::shared_ptr<CatalogPlan>& plan);
  void normalize(const Exchange& exchange, wire::Service& service) const;
  bool needs_agent_in_key(const Exchange& exchange, const wire::Service& service) const;
  Replaced at_earlier_addresses_of_node(const wire::Service& service) const;
  void put_after_trying_old_addresses(const ExchangePtr& exchange, const wire::Service& service);
  void put_with_known_checks(const ExchangePtr& exchange, wire::Service service, const Replaced& replaced);
  void finish_registration(const ExchangePtr& exchange, const core::Key& key, std::optional<core::Command> drain,
                           const Replaced& replaced);
  void change_checks(const ExchangePtr& exchange, const core::Key& key, const std::string& check_id,
                     const std::function<void(wire::Service&)>& change);
  void put(const ExchangePtr& exchange, wire::Service service, std::shared_ptr<const core::CheckEdit> edit,
           const Replaced& replaced = {});
  void report(const ExchangePtr& exchange, model::CheckState state, std::string_view note);
  std::function<void(core::Outcome)> responding(const ExchangePtr& exchange);

  Registry& registry_;
  Access& access_;
  WatchHub& hub_;
  const Agents& agents_;
  LastNotes& notes_;
  const Settings& settings_;
  const TryPort try_port_;
  Corrector unknown_removals_{registry_, unknown_removals(registry_, access_, agents_)};
  MaintainedHosts maintenance_{registry_, access_, agents_};
  std::list<Delayed> delayed_;  ///< at most one for each connection
};

}  // namespace muster::api::consul
