#pragma once

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "server/core/values/checked_record.hpp"
#include "tests/sim/cluster/fleet.hpp"

// The durable writes that the judge and the scenarios make.
namespace muster::sim::durable {

/// A check that stays as it was reported. Its name tells one definition from another.
inline model::Check lasting_check(std::string id, std::string name = "1") {
  return {.kind = model::CheckKind::ttl,
          .interval_s = model::Check::span_max_s,
          .id = std::move(id),
          .name = std::move(name)};
}

/// As Consul's API does, it keeps the checks that the node knows, unless `edit` names them.
inline core::Register checked(Machine& at, const std::string& id, const std::string& zone = "a",
                              std::vector<model::Check> checks = {}, core::CheckEdit edit = {}) {
  for (const model::Check& check : checks) edit.ids.push_back(check.id);
  if (const core::EntryPtr known = at.node().instance(key(id)).entry)
    for (const model::Check& check : core::checks_of(known->record))
      if (!check.id.empty() && std::ranges::count(edit.ids, check.id) == 0) checks.push_back(check);
  if (checks.empty()) checks.emplace_back();
  model::Instance instance;
  instance.host_name = instance.address = "10.0.0.1";
  instance.port = {8080, true};
  instance.metadata = {{"zone", zone}};
  instance.checks = checks;
  return {.key = key(id),
          .payload = model::pack(instance),
          .reported = model::reported_by(checks),
          .check_edit = std::make_shared<const core::CheckEdit>(std::move(edit))};
}

inline core::Register adding(Machine& at, const std::string& id, model::Check check) {
  return checked(at, id, "unused", {std::move(check)}, {{}, true});
}

inline core::Register removing(Machine& at, const std::string& id, const std::string& check_id) {
  return checked(at, id, "unused", {}, {{check_id}, true});
}

inline core::Renew reporting(const std::string& id, const std::string& check_id, model::CheckState state) {
  return {.key = key(id), .report = std::make_shared<const core::CheckReport>(core::CheckReport{check_id, state})};
}

/// What a node shows of a part: "zone", "drain", "weight", "status" or the id of a check. Empty if there is none.
inline std::string shown(core::Node& node, const std::string& id, const std::string& part) {
  const core::EntryPtr entry = node.instance(key(id)).entry;
  if (!entry) return {};
  const core::Record& record = entry->record;
  model::PayloadView payload;
  model::unpack(*record.registration->payload, payload);
  if (part == "zone") return std::string(core::zone_of(record, payload));
  if (part == "status") return std::string(model::to_string(record.registration->reported));
  if (part == "drain") return core::override_value(record) ? record.override_->reason : "";
  if (part == "weight") return record.metadata_overrides ? record.metadata_overrides->at(part).value.value_or("") : "";
  for (const model::Check& check : core::checks_of(record))
    if (check.id == part) return check.name;
  return {};
}

}  // namespace muster::sim::durable
