#include <utility>
#include <vector>

#include "proto/nacos/checker.hpp"
#include "server/api/nacos/http_call.hpp"

// The HTTP requests that decide how healthy persistent instances are.
namespace muster::api::nacos {

/// The checker is stored with each persistent instance of the cluster, and later ones copy it from there.
void HttpCall::set_checker() {
  for (const std::string_view name : {"clusterName", "checkPort", "useInstancePort4Check", "healthChecker"})
    parameters.require(name);
  const std::uint16_t port = parameters.boolean("useInstancePort4Check", true) ? 0 : parameters.port("checkPort");
  const bool has_metadata = !parameters.metadata(naming.settings.depth_max).empty();
  const auto service = service_to_write(Role::register_);
  if (!service) return;
  const auto check = checked(wire::read_checker(parameters.text("healthChecker"), port, naming.settings.depth_max));
  if (!check) return;
  if (const auto failure = naming.check_ready()) return fail(*failure);
  if (has_metadata) return fail({wire::Code::not_implemented, "muster keeps no metadata for a cluster."});
  std::vector<core::Command> commands;
  for (const core::EntryPtr& entry : naming.instances.persistent_in(*service, parameters.text("clusterName"))) {
    const wire::HostOut& host = *naming.instances.describe(*entry, *service);
    const auto [stored, address] = wire::checked_host(*check, host.ip, host.healthy);
    const core::Registration& before = *entry->record.registration;
    core::Register command{entry->key(), model::with_address(*model::with_checks(*before.payload, {stored}), address)};
    if (before.reported == core::Status::out_of_service)
      command.reported = before.reported;
    else if (!check->is_run() && !host.healthy)
      command.reported = core::Status::down;
    commands.emplace_back(std::move(command));
  }
  if (commands.empty())
    return fail({wire::Code::not_implemented,
                 "muster keeps the health checker of a cluster with its persistent instances. Register one first."});
  execute_all(naming.registry, request.caller, std::move(commands), with_first_failure(respond_when_done()));
}

/// As in Nacos, this needs the checker NONE.
void HttpCall::set_health() {
  const std::string_view name = parameters.text("valid").empty() ? "healthy" : "valid";
  parameters.require(name);
  const bool healthy = parameters.boolean(name, true);
  const wire::Host address = parameters.address_and_cluster();
  const auto service = service_to_write(Role::register_or_operate);
  if (!service) return;
  const core::EntryPtr entry = naming.instance_of_program(*service, address);
  if (!entry || !core::is_checked(entry->record) ||
      core::checks_of(entry->record).front().kind != model::CheckKind::none)
    return fail(naming.check_ready().value_or(
        wire::Failure{wire::Code::invalid,
                      "health can be set only for a persistent instance whose cluster has the health checker NONE"}));
  const core::Registration& before = *entry->record.registration;
  const core::Status status = healthy ? core::Status::up : core::Status::down;
  if (before.reported != core::Status::out_of_service) return write_marks({core::SetStatus{entry->key(), status}});
  // There is one reported status. An instance that has registered as disabled must stay so.
  if (healthy) return respond_when_done()(std::nullopt);
  write_marks({core::Register{
      .key = entry->key(), .payload = before.payload, .reported = status, .override_ = before.reported}});
}

}  // namespace muster::api::nacos
