#include "server/api/v1/drain_requests.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "proto/model/ascii.hpp"
#include "proto/model/limits.hpp"
#include "proto/model/owner_name.hpp"
#include "server/api/v1/single_parameters.hpp"
#include "server/core/encoding/author.hpp"
#include "server/core/encoding/default_owners.hpp"
#include "server/core/encoding/drain_ledger.hpp"

namespace muster::api::v1 {
namespace {

constexpr std::size_t selected_hosts_max = 100, host_name_bytes_max = 255;

}  // namespace

core::SetOverride drain_command(muster::v1::Drain drain, std::string default_owner, const core::Caller& caller,
                                const Access& access) {
  core::SetOverride command;
  command.reason = std::move(drain.reason);
  command.by = std::move(drain.by);
  command.owner = drain.owner.empty() ? std::move(default_owner) : std::move(drain.owner);
  if (command.by.empty())
    command.by = caller.name();
  else if (!caller.identity.empty() || access.is_known_author(command.by))
    command.by = core::author_with_remark(caller.name(), command.by);  // a client must not hide behind another name
  if (drain.ttl_s) command.ttl = std::chrono::seconds(*drain.ttl_s);
  return command;
}

std::optional<Problem> read_undrain(const Query& query, const core::Caller& caller, std::string_view kind,
                                    core::ClearOverride& out, WriteOptions& options) {
  static constexpr std::array<std::string_view, 4> names{"owner", "reason", "all", "w"};
  bool ends_all = false;
  for (const auto& [name, value] : query) {
    std::optional<Problem> problem;
    if (name == "w")
      problem = read_write_options({{name, value}}, /*with_incarnation=*/false, options);
    else if (name == "all")
      problem = read_either(name, value, "false", "true", ends_all);
    else if (name == "owner" && (!model::is_owner_name(value) || !out.owner.empty()))
      problem = query_problem(name, std::string("owner must be given once, and ") + model::owner_rule);
    else if (name == "owner")
      out.owner = value;
    else if (name != "reason")
      problem = unknown_parameter(name, names);
    else if (value.empty() || !out.reason.empty())
      problem = query_problem(name, "reason must be given once, and not be empty. To end your drain, leave it out.");
    else
      out.reason = value;
    if (problem) return problem;
  }
  const bool chooses = !out.owner.empty() || !out.reason.empty();
  if (ends_all && chooses) return query_problem("all", "all cannot be combined with owner or reason.");
  const std::string_view named_kind = core::drain_kind_of(out.owner);
  const bool names_own = named_kind != core::instance_drain_kind && out.reason.empty() &&
                         out.owner == core::default_owner(caller.name(), named_kind);
  out.of_all_owners = ends_all || (chooses && !names_own);
  out.is_owner_implied = !out.of_all_owners;
  if (!ends_all && !chooses) out.owner = core::default_owner(caller.name(), kind);
  return std::nullopt;
}

std::optional<Problem> problem_of_other_drains(const core::Node& node, const core::Key& key, bool may_read) {
  core::EntryPtr entry = node.instance(key).entry;
  if (!entry) entry = node.orphaned(key);
  if (core::DrainedMachine::of(key))
    for (const core::EntryPtr& host : node.host_drains())
      if (host->id == key.id) entry = host;
  if (!entry) return std::nullopt;
  std::string owners;
  for (const auto& [owner, set] : core::overrides_by_owner(entry->record)) {
    if (set.value == core::Status::up) continue;
    owners.append(owners.empty() ? "" : ", ").append(owner.empty() ? "no owner" : owner);
  }
  if (owners.empty()) return std::nullopt;
  return drained_by_others(may_read ? owners : "");
}

std::optional<Problem> HostSelection::read(const Query& query, HostSelection& out) {
  for (const auto& [name, value] : query) {
    const bool is_address = name == "address" || (name == "host" && model::parse_ip_address(value));
    if (is_address) {
      if (auto problem = read_network(value, out.networks.emplace_back())) return problem;
    } else if (name == "host") {
      if (const auto error = model::check_stored_name(name, value, host_name_bytes_max))
        return query_problem(name, "host " + error->message + ".");
      out.names.push_back(model::to_lower(value));
    } else {
      out.others.emplace_back(name, value);
    }
    if (out.networks.size() + out.names.size() > selected_hosts_max)
      return query_problem(name, "A request can name " + std::to_string(selected_hosts_max) + " addresses and hosts.");
  }
  return std::nullopt;
}

std::optional<Problem> HostSelection::machines_to_drain(const core::Node& node,
                                                        std::vector<core::DrainedMachine>& out) const {
  const auto is_single = [](const model::IpNetwork& one) { return one.prefix_bits == model::IpNetwork{}.prefix_bits; };
  if (networks.empty() || !std::ranges::all_of(networks, is_single))
    return query_problem("address", "Name each host by its IP address, and not by a network.");
  if (names.size() > 1) return query_problem("host", "host must be given once: it is the name of the machine.");
  for (const model::IpNetwork& network : networks) {
    const std::string address = model::to_string(network.first);
    out.push_back({address, names.empty() ? node.host_name_at(address) : names.front()});
  }
  return std::nullopt;
}

std::vector<core::DrainedMachine> HostSelection::drained_machines(const core::Node& node) const {
  std::vector<core::DrainedMachine> out;
  for (const core::EntryPtr& entry : node.host_drains()) {
    const auto machine = core::DrainedMachine::of(entry->key());
    if (!machine) continue;
    const bool matches = model::is_within(machine->address, networks) || std::ranges::contains(names, machine->name);
    if (matches || (networks.empty() && names.empty())) out.push_back(*machine);
  }
  return out;
}

}  // namespace muster::api::v1
