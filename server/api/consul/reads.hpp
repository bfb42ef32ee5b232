#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/api/access/access.hpp"
#include "server/api/consul/agents.hpp"
#include "server/api/consul/blocking_queries.hpp"
#include "server/api/consul/last_notes.hpp"
#include "server/api/consul/service_queries.hpp"

namespace muster::api::consul {

/// The handlers of GET. They are called only while the node is ready.
class Reads {
 public:
  /// The references must outlive this object.
  Reads(Registry& registry, Background& background, Access& access, WatchHub& hub, const Agents& agents,
        const LastNotes& notes, const Settings& settings, std::size_t slot)
      : registry_(registry),
        access_(access),
        agents_(agents),
        notes_(notes),
        settings_(settings),
        lists_(registry, background, settings, slot),
        queries_(registry, hub, lists_),
        service_queries_(registry, hub, settings) {}

  template <Question::Kind kind>
  void list(const Exchange& exchange) {
    ask(exchange, kind);
  }
  /// Its route is open, since Spring's health indicator sends no token, and an error makes the program DOWN.
  void services(const Exchange& exchange);
  void datacenters(const Exchange& exchange);
  void leader(const Exchange& exchange);
  void peers(const Exchange& exchange);

  // agent_reads.cpp has these.
  void self(const Exchange& exchange);
  void own_services(const Exchange& exchange);
  void own_checks(const Exchange& exchange);
  void own_service(const Exchange& exchange);
  void own_health_by_name(const Exchange& exchange);
  void own_health_by_id(const Exchange& exchange);

  std::uint64_t refused_filters() const { return refused_filters_; }

 private:
  void ask(const Exchange& exchange, Question::Kind kind);
  /// Restricts the question to what the client may read. Responds, and returns false, if it names another service.
  bool restrict_to_readable(const Exchange& exchange, Question& question);
  /// Puts its text into the question. Responds, and returns nothing, if it is refused.
  std::optional<wire::Filter> read_filter(const Exchange& exchange, Question& question);
  /// Returns null if the agent has no instance with the id.
  core::EntryPtr own_entry(const Exchange& exchange) const;
  void suggest_shared_agent(const Exchange& exchange, std::size_t own_count);
  /// Tools delete what they do not know in the lists of their agent. So these have only the caller's instances.
  void read_own(const Exchange& exchange, Question question, const std::function<void(const AnswerPtr&)>& done);
  void respond_with_own(const Exchange& exchange, Question question);

  Registry& registry_;
  Access& access_;
  const Agents& agents_;
  const LastNotes& notes_;
  const Settings& settings_;
  Lists lists_;
  BlockingQueries queries_;
  ServiceQueries service_queries_;
  std::set<std::string> hosts_in_log_;  ///< by suggest_shared_agent()
  std::uint64_t refused_filters_ = 0;
};

}  // namespace muster::api::consul
