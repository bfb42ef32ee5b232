#include "server/app/registry/checked_instances.hpp"

#include <algorithm>
#include <utility>

#include "server/core/values/checked_record.hpp"

namespace muster::app {
namespace {

constexpr std::string_view only_in_memory =
    "this node has checked instances, but no data_dir; if all nodes restart, they are lost, since nobody registers "
    "them again";

}  // namespace

CheckedInstances::CheckedInstances(boost::asio::io_context& loop, Log& log, RegistryLoop& registry, DurableStore& store)
    : loop_(loop), log_(log), registry_(registry), store_(store) {
  configure({});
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
  const core::CheckTarget target = core::check_target_of(*std::get<core::Register>(write.command).payload);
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
  if (!chosen && !target.stands_in && target.needs_address())  // otherwise only its callers need the name
    return release(std::move(write), core::refused_check(core::CheckRefusal::unknown_name, name));
  if (chosen) registration.payload = model::with_address(*registration.payload, model::to_string(*chosen));
  await_room(std::move(write));
}

void CheckedInstances::await_room(CheckedWrite write) {
  store_.check_room([this, waiting = std::move(write)] { release(waiting); });
}

/// Executes or refuses a registration that was held, and then the commands behind it.
void CheckedInstances::release(CheckedWrite write, std::optional<core::Outcome> refusal) {
  const auto behind = held_.extract(core::key_of_command(write.command));
  refusal ? write.done(std::move(*refusal)) : pass_on(std::move(write));
  for (const auto& next : behind.mapped()) after_earlier_writes(behind.key(), next);
}

void CheckedInstances::pass_on(CheckedWrite write) {
  if (!store_.has_disk())
    write.done = [this, done = std::move(write.done)](core::Outcome outcome) {
      outcome.only_in_memory = core::executed(outcome.result);
      if (outcome.only_in_memory && !std::exchange(has_warned_, true)) log_->warn("{}", only_in_memory);
      done(std::move(outcome));
    };
  registry_.execute_now(std::move(write.caller), std::move(write.command), write.confirm, std::move(write.done));
}

std::vector<std::string> CheckedInstances::warnings() const {
  if (!store_.has_disk() && registry_.gauges().checked_instances > 0) return {std::string(only_in_memory)};
  return {};
}

std::vector<parts::Metric> CheckedInstances::metrics() const {
  return {parts::single_metric("muster_checked_instances", "Instances that have a check in place of a lease.",
                               registry_.gauges().checked_instances),
          parts::single_metric("muster_checks_total", "Checks that this node has run.", registry_.counters().checks)};
}

}  // namespace muster::app
