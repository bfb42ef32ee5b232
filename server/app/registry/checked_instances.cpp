#include "server/app/registry/checked_instances.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <set>
#include <utility>

#include "proto/model/ascii.hpp"
#include "server/core/values/checked_record.hpp"

namespace muster::app {
namespace {

constexpr std::string_view lacks_authorities =
    "this node cannot run checks that verify their target, since it has no valid CA in checks.ca_file. If no node "
    "has one, instances whose port is open keep their last status";
constexpr std::chrono::minutes lacks_authorities_shown{2};

/// The host name that the instance follows, and those to which its checks connect.
std::set<std::string> names_to_resolve(const core::CheckTarget& target) {
  std::set<std::string> out{target.check.host};
  for (const core::CheckTarget& next : target.further) out.insert(next.check.host);
  std::erase_if(out, [](const std::string& host) { return host.empty() || model::parse_ip_address(host); });
  if (target.check.resolve) out.insert(target.host_name);
  return out;
}

/// If not, only the instance's callers need its host name.
bool checks_need_own_name(const core::CheckTarget& target) {
  return target.check.resolve && !target.stands_in && target.needs_address();
}

/// Finds mistakes that no name service will ever repair, such as HOST:PORT, a URL or a placeholder.
bool can_never_resolve(const std::string& name) {
  if (!model::is_request_text(name)) return true;
  return name.find_first_of(":/,@${}[]") != std::string::npos && !model::parse_ip_address(name);
}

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
  if (checker_) return *checker_;
  net::Checker& made = checker_.emplace(loop_, [this](core::Checked checked) { receive(std::move(checked)); });
  if (tls_) made.set_tls(tls_);
  return made;
}

void CheckedInstances::set_tls(net::CheckTlsPtr tls) {
  tls_ = std::move(tls);
  if (tls_ && checker_) checker_->set_tls(tls_);
}

void CheckedInstances::receive(core::Checked checked) {
  const model::CheckResult& result = checked.result;
  if (result.outcome == model::CheckOutcome::not_allowed && result.status == model::CheckResult::no_authorities) {
    const core::Monotonic now = registry_.monotonic();
    if (std::exchange(lacks_authorities_until_, now + lacks_authorities_shown) < now)
      log_->warn("{}", lacks_authorities);
  }
  registry_.notify(std::move(checked));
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
  if (target.check.resolve && allow_->empty() && !target.stands_in) {
    core::Outcome refusal = core::refused_check(core::CheckRefusal::not_allowed, target.host_name);
    if (write.caller) registry_.refusals().note(*write.caller, key, refusal, registry_.monotonic());
    return write.done(std::move(refusal));
  }
  if (checks_need_own_name(target) && can_never_resolve(target.host_name))
    return write.done(core::refused_check(core::CheckRefusal::unknown_name, target.host_name));
  held_.try_emplace(key);
  const std::set<std::string> names = names_to_resolve(target);
  if (names.empty()) return await_room(std::move(write));
  const auto found = std::make_shared<AddressesByName>();
  for (const std::string& name : names)
    checker().resolve(name, [this, write, found, name, count = names.size()](std::vector<model::IpAddress> addresses) {
      found->emplace(name, std::move(addresses));
      if (found->size() == count) register_with(write, *found);
    });
}

/// A name without an address is no reason to refuse: that of a pod may exist only once the pod has registered.
void CheckedInstances::register_with(CheckedWrite write, const AddressesByName& found) {
  auto& registration = std::get<core::Register>(write.command);
  const core::CheckTarget target = core::check_target_of(*registration.payload);
  std::string unresolved;
  for (const auto& [name, addresses] : found)
    if (addresses.empty() && name != target.host_name) unresolved = name;
  if (target.check.resolve) {
    const auto chosen = choose_address(registration.key, target.host_name, found.at(target.host_name));
    registration.payload =
        model::with_address(*registration.payload, chosen ? model::to_string(*chosen) : target.host_name);
    if (!chosen && checks_need_own_name(target)) unresolved = target.host_name;
  }
  registration.has_unresolved_name = !unresolved.empty();
  write.done = [unresolved, done = std::move(write.done)](core::Outcome outcome) {
    if (core::executed(outcome.result)) outcome.unresolved_name = unresolved;
    done(std::move(outcome));
  };
  await_room(std::move(write));
}

/// An instance keeps its address while the name has it, or cannot be resolved. The core refuses one that is not
/// allowed.
std::optional<model::IpAddress> CheckedInstances::choose_address(const core::Key& key, const std::string& name,
                                                                 const std::vector<model::IpAddress>& addresses) const {
  std::optional<model::IpAddress> kept;
  if (const core::EntryPtr known = registry_.core().instance(key).entry; known && core::is_checked(known->record)) {
    const core::CheckTarget earlier = core::check_target_of(*known->record.registration->payload);
    if (model::equal_ignoring_case(earlier.host_name, name)) kept = model::parse_ip_address(earlier.address);
  }
  if (addresses.empty()) return kept;
  const auto is_allowed = [this](const model::IpAddress& one) { return model::may_check(one, *allow_); };
  const auto allowed = std::ranges::find_if(addresses, is_allowed);
  if (kept && std::ranges::count(addresses, *kept) > 0 && (is_allowed(*kept) || allowed == addresses.end()))
    return kept;
  return allowed != addresses.end() ? *allowed : addresses.front();
}

void CheckedInstances::await_room(CheckedWrite write) {
  store_.check_room([this, waiting = std::move(write)] { release(waiting); });
}

/// Executes a registration that was held, and then the commands behind it.
void CheckedInstances::release(CheckedWrite write) {
  const auto behind = held_.extract(core::key_of_command(write.command));
  registry_.execute_now(std::move(write.caller), std::move(write.command), write.confirm, std::move(write.done));
  for (const auto& next : behind.mapped()) after_earlier_writes(behind.key(), next);
}

std::vector<std::string> CheckedInstances::warnings() const {
  if (registry_.monotonic() >= lacks_authorities_until_) return {};
  return {std::string(lacks_authorities)};
}

std::vector<parts::Metric> CheckedInstances::metrics() const {
  return {parts::single_metric("muster_checked_instances", "Instances that have a check in place of a lease.",
                               registry_.gauges().checked_instances),
          parts::single_metric("muster_checks_total", "Checks that this node has run.", registry_.counters().checks)};
}

}  // namespace muster::app
