#include "server/app/registry/checked_instances.hpp"

#include <algorithm>
#include <utility>

#include "server/app/process/file_reports.hpp"
#include "server/core/values/checked_record.hpp"

namespace muster::app {
namespace {

constexpr std::string_view only_in_memory =
    "this node has checked instances, but no data_dir; if all nodes restart, they are lost, since nobody registers "
    "them again";

std::string not_saved_warning(const std::string& problem) {
  return "checked instances are refused until they can be saved: " + problem;
}

}  // namespace

CheckedInstances::CheckedInstances(boost::asio::io_context& loop, Log& log, RegistryLoop& registry,
                                   const std::string& data_directory, const std::vector<core::Key>& restored,
                                   std::function<std::uint64_t()> snapshot_revision)
    : loop_(loop), log_(log), registry_(registry) {
  configure({});
  if (!data_directory.empty())
    file_.emplace(loop, log, registry, data_directory, restored, std::move(snapshot_revision));
  registry_.set_check_handler(this);
}

void CheckedInstances::configure(const core::CheckSettings& settings) {
  allow_ = std::make_shared<const std::vector<model::IpNetwork>>(settings.allow);
}

net::Checker& CheckedInstances::checker() {
  if (!checker_) checker_.emplace(loop_, [this](core::Checked checked) { registry_.notify(std::move(checked)); });
  return *checker_;
}

void CheckedInstances::after_earlier_writes(const core::Key& key, const std::function<void()>& write) {
  const auto place = held_.find(key);
  place == held_.end() ? write() : place->second.push_back(write);
}

void CheckedInstances::execute(CheckedWrite write) {
  const core::Key& key = core::key_of_command(write.command);
  if (holds(key))
    return after_earlier_writes(
        key, [this, write] { registry_.execute(write.caller, write.command, write.confirm, write.done); });
  const auto* const registration = std::get_if<core::Register>(&write.command);
  if (registration == nullptr) return execute_and_save(std::move(write));
  if (file_ && file_->problem())
    return write.done(core::refused_check(core::CheckRefusal::not_saved, *file_->problem()));
  const core::CheckTarget target = core::check_target_of(*registration->payload);
  if (target.check.resolve && allow_->empty() && !target.stands_in)
    return write.done(core::refused_check(core::CheckRefusal::not_allowed, target.host_name));
  held_.try_emplace(key);
  if (!target.check.resolve) return await_room(std::move(write));
  checker().resolve(target.host_name, [this, waiting = std::move(write)](const std::vector<model::IpAddress>& found) {
    register_at_one_of(waiting, found);
  });
}

/// An instance keeps its address while the name has it, or cannot be resolved.
void CheckedInstances::register_at_one_of(CheckedWrite write, const std::vector<model::IpAddress>& addresses) {
  auto& registration = std::get<core::Register>(write.command);
  const core::CheckTarget target = core::check_target_of(*registration.payload);
  const std::string& name = target.host_name;
  std::optional<model::IpAddress> chosen;
  if (const core::EntryPtr known = registry_.core().instance(registration.key).entry) {
    const core::CheckTarget earlier = core::check_target_of(*known->record.registration->payload);
    if (earlier.check.resolve && earlier.host_name == name) chosen = model::parse_ip_address(earlier.address);
  }
  if (!addresses.empty() && std::ranges::count(addresses, chosen) == 0) {
    const auto allowed =
        std::ranges::find_if(addresses, [this](const auto& one) { return model::may_check(one, *allow_); });
    chosen = allowed != addresses.end() ? *allowed : addresses.front();
  }
  if (!chosen && !target.stands_in)  // otherwise only its callers need the name
    return release(std::move(write), core::refused_check(core::CheckRefusal::unknown_name, name));
  if (chosen) registration.payload = model::with_address(*registration.payload, model::to_string(*chosen));
  await_room(std::move(write));
}

void CheckedInstances::await_room(CheckedWrite write) {
  if (!file_) return release(std::move(write));
  const std::size_t bytes = (*std::get<core::Register>(write.command).payload).size();
  file_->find_room(bytes, [this, waiting = std::move(write)](const store::Problem& problem) {
    release(waiting,
            problem ? std::optional(core::refused_check(core::CheckRefusal::not_saved, *problem)) : std::nullopt);
  });
}

/// Executes or refuses a registration that was held, and then the commands behind it.
void CheckedInstances::release(CheckedWrite write, std::optional<core::Outcome> refusal) {
  const auto behind = held_.extract(core::key_of_command(write.command));
  refusal ? write.done(std::move(*refusal)) : execute_and_save(std::move(write));
  for (const auto& next : behind.mapped()) after_earlier_writes(behind.key(), next);
}

/// A disk that fails refuses only registrations. One that was executed is not undone: its caller may have repeated it
/// at another node, which has acknowledged it.
void CheckedInstances::execute_and_save(CheckedWrite write) {
  const bool registers = std::holds_alternative<core::Register>(write.command);
  write.done = [this, registers, done = std::move(write.done)](core::Outcome outcome) {
    if (!core::executed(outcome.result)) return done(std::move(outcome));
    if (!file_) {
      if (!std::exchange(has_warned_, true)) log_->warn("{}", only_in_memory);
      outcome.only_in_memory = true;
      return done(std::move(outcome));
    }
    file_->save([this, registers, done, outcome](const store::Problem& problem) {
      if (!problem || !registers) return done(outcome);
      done(core::refused_check(core::CheckRefusal::not_saved, *problem));
    });
  };
  registry_.execute_now(std::move(write.caller), std::move(write.command), write.confirm, std::move(write.done));
}

std::vector<std::string> CheckedInstances::warnings() const {
  if (!file_ && registry_.gauges().checked_instances > 0) return {std::string(only_in_memory)};
  if (file_ && file_->problem()) return {not_saved_warning(*file_->problem())};
  return {};
}

std::vector<parts::Metric> CheckedInstances::metrics() const {
  return {parts::single_metric("muster_checked_instances", "Instances that have a check in place of a lease.",
                               registry_.gauges().checked_instances),
          parts::single_metric("muster_checks_total", "Checks that this node has run.", registry_.counters().checks),
          file_error_metric("checked", file_ && file_->problem())};
}

std::vector<peer::Fault> CheckedInstances::faults() const {
  if (!file_ || !file_->problem()) return {};
  return {unusable_file_fault("checked", not_saved_warning(*file_->problem()))};
}

}  // namespace muster::app
