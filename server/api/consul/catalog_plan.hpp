#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "proto/consul/catalog_update.hpp"
#include "server/api/access/access.hpp"
#include "server/api/consul/agents.hpp"

namespace muster::api::consul {

/// Works out which instances one catalog/register changes, and how. It writes nothing. For the request, a node has only
/// the services that the caller may register, so that teams that share a node's name do not affect each other.
class CatalogPlan {
 public:
  /// They are written one after the other.
  static constexpr std::size_t steps_max = 256;

  struct Step {
    wire::UpdatedService updated = {};
    core::EntryPtr known = {};  ///< null for a new instance
  };
  struct Refusal {
    unsigned status = 400;
    std::string text = {};
    core::Key key = {};  ///< of the instance that a setting does not allow
    SettingRefusal by_setting = {};
  };

  /// The references must outlive this object.
  CatalogPlan(const Registry& registry, const Access& access, const Agents& agents, wire::CatalogUpdate update,
              Agents::IsAllowed is_allowed)
      : registry_(registry),
        access_(access),
        agents_(agents),
        update_(std::move(update)),
        is_allowed_(std::move(is_allowed)) {}

  /// Finds the steps, and checks all of them, so that a wrong request changes nothing.
  std::optional<Refusal> prepare(const model::InstanceLimits& limits);
  /// A sentence about what the request cannot do, or an empty text.
  const std::string& warning() const { return warning_; }

  bool is_done() const { return steps_.empty(); }
  const core::Key& next_key() const { return steps_.back().second; }
  /// Computes the next step from the instance as it is now. Returns nothing if that has been removed meanwhile.
  std::optional<Step> take_step();

 private:
  core::EntryPtr find(const std::string& id) const;
  core::EntryPtr any_external() const;
  void assign_checks_to(const wire::Service& service);
  bool may_inherit_from(const std::string& service) const;
  core::EntryPtr neighbour_to_inherit_from() const;
  std::optional<Step> step_for(const std::string& id) const;
  std::set<std::string> ids_changed_with_node() const;
  std::optional<Refusal> add_step(const std::string& id, const model::InstanceLimits& limits);
  std::optional<Refusal> check_change_of_agents_service(const wire::Service& known);
  Refusal unknown(const std::string& what) const;

  const Registry& registry_;
  const Access& access_;
  const Agents& agents_;
  wire::CatalogUpdate update_;
  const Agents::IsAllowed is_allowed_;
  std::vector<std::pair<std::string, core::Key>> steps_;  ///< the ids and the new keys; the last is written first
  std::string warning_;
};

}  // namespace muster::api::consul
