#include "tests/sim/cluster/program.hpp"

#include <algorithm>
#include <utility>

namespace muster::sim {

Program::Program(Cluster& cluster, unsigned number, std::size_t home)
    : cluster_(cluster), id_(std::to_string(number)), address_("10.0.0." + std::to_string(number + 1)), home_(home) {}

void Program::start() {
  runs_ = listens_ = has_host_ = true;
  registered_ = false;
  act();
  act_later(++starts_);
}

void Program::act_later(std::uint64_t start) {
  cluster_.schedule().after(interval, [this, start] {
    if (!runs_ || start != starts_) return;
    if (!frozen_) act();
    act_later(start);
  });
}

void Program::kill() {
  runs_ = listens_ = false;
  close_connection();
}

void Program::close_connection() {
  if (connection_ == 0) return;
  cluster_.machine(home_).deliver(core::ConnectionClosed{std::exchange(connection_, 0)});
}

std::optional<core::Outcome> Program::ask(core::Command command) {
  if (connection_ == 0) connection_ = cluster_.random().between(1, 1'000'000'000);
  auto caller = std::make_shared<core::Caller>(core::Caller{address_});
  caller->connection = connection_;
  auto outcome = cluster_.machine(home_).ask(std::move(command), std::move(caller));
  if (!keeps_connection_) close_connection();
  return outcome;
}

void Program::act() {
  if (registered_) {
    const auto outcome = ask(core::Renew{key(id_)});
    registered_ = !outcome || outcome->result != core::Result::unknown_instance;
  }
  if (registered_) return;
  model::Instance instance;
  instance.host_name = instance.address = address_;
  instance.port = {target().port, true};
  instance.node_choice = node_choice;
  if (closed_plain_port != 0) instance.secure_port = std::exchange(instance.port, {closed_plain_port, true});
  core::Register command;
  command.key = key(id_);
  command.reported = first_status;
  command.payload = model::pack(instance);
  command.lease = {interval / 1s, 3 * (interval / 1s)};
  registered_ = ask(std::move(command)).has_value();
}

core::ProbeResult Program::connect_from(std::size_t machine) const {
  if (rejected.contains(machine)) return core::ProbeResult::refused;
  if (behind_proxy || !has_host_ || dropped.contains(machine)) return core::ProbeResult::unknown;
  return listens_ ? core::ProbeResult::connected : core::ProbeResult::refused;
}

Programs::Programs(std::size_t count, ClusterOptions options) : Fleet(std::move(options)) {
  for (std::size_t i = 0; i < cluster.size(); ++i) {
    cluster.machine(i).connect_by([this, i](const core::ProbeTarget& target) {
      const auto found = std::find_if(programs.begin(), programs.end(),
                                      [&](const auto& program) { return program->target() == target; });
      return found == programs.end() ? core::ProbeResult::unknown : (*found)->connect_from(i);
    });
  }
  cluster.run_for(5s);  // until all nodes are ready
  for (unsigned i = 0; i < count; ++i) programs.push_back(std::make_unique<Program>(cluster, i, 0));
}

model::Status Programs::status(std::size_t machine, const std::string& id) {
  const auto outcome = cluster.machine(machine).ask(core::ReadInstance{key(id)});
  return outcome && outcome->state.entry ? outcome->state.entry->visible : model::Status::unknown;
}

bool Programs::all_show(const std::string& id, model::Status expected) {
  const auto members = cluster.members();
  return std::all_of(members.begin(), members.end(),
                     [&](std::size_t machine) { return status(machine, id) == expected; });
}

std::size_t Programs::accusations() {
  std::size_t out = 0;
  for (std::size_t i = 0; i < cluster.size(); ++i)
    for (const Machine::Happened& each : cluster.machine(i).changes())
      out += each.change.cause == core::Cause::unreachable ? 1 : 0;
  return out;
}

}  // namespace muster::sim
