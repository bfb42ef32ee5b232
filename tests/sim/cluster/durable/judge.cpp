#include "tests/sim/cluster/durable/judge.hpp"

#include <algorithm>
#include <variant>

#include <sstream>

#include "tests/sim/cluster/durable/writes.hpp"

namespace muster::sim::durable {

void Judge::write(std::size_t machine, core::Command command, Values values,
                  const std::function<void()>& acknowledged) {
  Machine& at = cluster_.machine(machine);
  const auto* cancel = std::get_if<core::Cancel>(&command);
  const bool may_be_unknown = cancel != nullptr && cancel->even_if_unknown;
  Write& write = writes_.emplace_back(
      Write{core::key_of_command(command).id, std::move(values), cluster_.now(), cancel != nullptr});
  at.ask_and_wait(std::move(command), [this, &write, may_be_unknown, acknowledged](const core::Outcome& outcome) {
    if (!core::executed(outcome.result) && !(may_be_unknown && outcome.result == core::Result::unknown_instance))
      return;
    ++tally_.acknowledged;
    write.binding = !outcome.not_stored;
    if (outcome.not_stored) count_exempt(write, tally_.warned);
    acknowledged();
  });
  write.version = {at.node().known().at(at.origin()), at.origin()};
}

void Judge::destroyed(const Disk& disk) {
  for (Write& write : writes_) {
    const auto has_it = [&](std::size_t machine) {
      return cluster_.machine(machine).disk().has_stored(key(write.id), write.version);
    };
    if (!disk.has_stored(key(write.id), write.version) || std::ranges::any_of(cluster_.members(), has_it)) continue;
    if (write.binding) count_exempt(write, tally_.destroyed);
    write.destroyed = true;
  }
}

std::set<std::string> Judge::allowed(const std::string& id, const std::string& part) {
  std::set<std::string> out;
  Write* last = nullptr;
  bool has_ended = false;
  for (auto place = writes_.rbegin(); place != writes_.rend(); ++place) {
    Write& write = *place;
    if (last != nullptr && last->at - write.at > skew) break;
    // Checks and weights end with their instance. A drain outlives it.
    const bool ends_it = write.removes && part != "zone" && part != "drain" && part != "status";
    if (write.id != id || (!ends_it && !write.values.contains(part))) continue;
    if (last != nullptr && last->version.origin == write.version.origin) continue;
    out.insert(ends_it ? "" : write.values.at(part));
    has_ended = has_ended || ends_it;
    if (last != nullptr)
      count_exempt(*last, tally_.within_skew);
    else if (write.binding && !write.destroyed && !ends_it)
      last = &write;
  }
  if (last == nullptr)
    out.insert("");
  else if (has_ended)
    count_exempt(*last, tally_.ended_with_instance);
  return out;
}

void Judge::verify() {
  std::set<std::pair<std::string, std::string>> parts;
  for (const Write& write : writes_)
    for (const auto& [part, value] : write.values) parts.emplace(write.id, part);
  for (const auto& [id, part] : parts) {
    const std::set<std::string> values = allowed(id, part);
    for (const std::size_t machine : cluster_.members()) {
      core::Node& node = cluster_.node(machine);
      if (parts.contains({id, "zone"}) && part != "zone" && !node.instance(key(id)).entry) continue;
      const std::string value = shown(node, id, part);
      if (values.contains(value)) continue;
      std::ostringstream text;
      text << "at ms " << cluster_.now() / 1ms << ", node " << machine << " shows '" << value << "' as the " << part
           << " of " << id << ", and not '" << *values.begin() << "'\n";
      throw std::runtime_error(text.str());
    }
  }
  expect_same_hashes(cluster_);
}

}  // namespace muster::sim::durable
