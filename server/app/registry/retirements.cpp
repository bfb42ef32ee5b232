#include "server/app/registry/retirements.hpp"

#include <optional>

namespace muster::app {
namespace {

core::FactKind fact_kind_of(peer::RetiredKind kind) {
  return kind == peer::RetiredKind::node ? core::FactKind::retired_node : core::FactKind::retired_service;
}

}  // namespace

core::PutFact Retirements::command_for(peer::RetiredKind kind, const std::string& name, core::WallMs at_ms) {
  return {.key = core::key_of_fact(fact_kind_of(kind), name), .at_ms = static_cast<core::VersionMs>(at_ms)};
}

bool Retirements::covers(peer::RetiredKind kind, const std::string& name, core::WallMs seen_ms) const {
  const std::optional<core::Fact> fact = node_.fact(core::key_of_fact(fact_kind_of(kind), name));
  return fact && fact->since_ms >= seen_ms;
}

std::vector<peer::Retirement> Retirements::list(core::WallMs now_ms) const {
  std::vector<peer::Retirement> out;
  for (const peer::RetiredKind kind : {peer::RetiredKind::node, peer::RetiredKind::service})
    for (const core::Fact& fact : node_.facts(fact_kind_of(kind)))
      out.push_back({kind, fact.name, static_cast<core::WallMs>(fact.at_ms), now_ms - fact.since_ms});
  return out;
}

}  // namespace muster::app
