#include "server/api/nacos/registrations.hpp"

#include <algorithm>
#include <utility>

#include "proto/model/sorting.hpp"

namespace muster::api::nacos {
namespace {

/// `setting` is of static lifetime.
wire::Failure too_many_instances(std::string_view whose, std::size_t limit, std::string_view setting) {
  return {wire::Code::over_limit,
          std::string(whose) + " may register at most " + std::to_string(limit) + " instances. An operator can raise " +
              std::string(setting) + ".",
          wire::Detail::none, setting};
}

}  // namespace

wire::OrFailure<std::vector<Registrations::Held>> Registrations::prepare(const Request& request,
                                                                         const wire::ServiceName& service,
                                                                         std::vector<wire::Host> hosts,
                                                                         std::size_t replaced) {
  const Settings& settings = naming_.settings;
  const std::size_t added = hosts.size() - std::min(replaced, hosts.size());
  const auto refuse = [&](wire::Failure failure) {
    return naming_.noted(request, {service.key, wire::instance_id(hosts.back())}, std::move(failure));
  };
  if (hosts.size() > settings.connection_instances_max ||
      (added > 0 && size_ + added > settings.connection_instances_max))
    return refuse(too_many_instances("A connection", settings.connection_instances_max, "nacos.connection_instances"));
  if (added > 0 && naming_.counts.instances + added > settings.instances_max)
    return refuse(too_many_instances("The connections of a node", settings.instances_max, "limits.instances"));
  wire::number_hosts(hosts);
  std::vector<Held> out;
  out.reserve(hosts.size());
  for (wire::Host& host : hosts) {
    if (!host.ephemeral) return wire::Failure{wire::Code::invalid, "a batch must not have persistent instances"};
    auto read = naming_.registration(request, service, std::move(host));
    if (auto* failure = std::get_if<wire::Failure>(&read)) return std::move(*failure);
    out.push_back({std::get<core::Register>(std::move(read))});
    out.back().command.lease = {connection_lease.interval_s, connection_lease.duration_s};
  }
  model::stable_sort(out, [](const Held& a, const Held& b) { return a.command.key.id < b.command.key.id; });
  return out;
}

void Registrations::replace(const Request& request, const wire::ServiceName& service, std::vector<wire::Host> hosts,
                            Done done) {
  auto place = services_.find(service.spelled);
  auto prepared =
      prepare(request, service, std::move(hosts), place == services_.end() ? 0 : place->second.instances.size());
  if (auto* failure = std::get_if<wire::Failure>(&prepared)) return done(std::move(*failure));
  if (place == services_.end()) place = services_.try_emplace(service.spelled).first;
  Service& entry = place->second;
  entry.caller = request.caller;
  entry.login = request.connection->login;
  std::vector<Held> before = std::exchange(entry.instances, std::get<std::vector<Held>>(std::move(prepared)));

  CommandBatch open;
  // New instances come first, so that no reader finds the service empty in between.
  auto old = before.begin();
  for (Held& held : entry.instances) {
    while (old != before.end() && old->command.key.id < held.command.key.id) ++old;
    if (old != before.end() && old->command.key.id == held.command.key.id) {
      held.incarnation = std::exchange(old->incarnation, 0);
      held.was_live = old->was_live;
    }
    write(entry.caller, held, open.one_more());
    if (held.incarnation != 0) naming_.holders.add(held.command.key, *this);
  }
  for (const Held& held : before)
    if (held.incarnation != 0) give_up(entry.caller, held, open.one_more());
  std::erase_if(entry.instances, [](const Held& held) { return held.incarnation == 0; });  // refused by the core
  size_ = size_ - before.size() + entry.instances.size();
  naming_.counts.instances = naming_.counts.instances - before.size() + entry.instances.size();
  if (entry.instances.empty()) services_.erase(place);
  open.close(with_first_failure(std::move(done)));
}

void Registrations::deregister(const Request& request, const wire::ServiceName& service, wire::Host address,
                               Done done) {
  if (has(service)) return replace(request, service, {}, std::move(done));
  naming_.cancel(request.caller, naming_.instances.registered_at(service, std::move(address)), /*ephemeral=*/true,
                 std::move(done));
}

/// Returns 0 if the instance is not live.
core::Incarnation Registrations::live_incarnation(const core::Key& key) const {
  const core::EntryPtr entry = naming_.registry.core().instance(key).entry;
  return entry ? entry->record.registration->incarnation : 0;
}

/// The outcome may wait for the peers, and the next request of the client may not. So the incarnation is read from the
/// core.
void Registrations::write(const core::CallerPtr& caller, Held& held, OnOutcome done) {
  const core::EntryPtr live = naming_.registry.core().instance(held.command.key).entry;
  held.command.new_incarnation =
      !live || held.incarnation != live->record.registration->incarnation || core::is_withdrawn(live->record);
  if (live && held.command.new_incarnation) held.was_live = !core::is_unreachable(live->record);
  naming_.register_instance(caller, held.command, std::move(done));
  if (const core::Incarnation granted = live_incarnation(held.command.key); granted != 0) held.incarnation = granted;
}

void Registrations::give_up(const core::CallerPtr& caller, const Held& held, OnOutcome done) {
  const core::Key& key = held.command.key;
  naming_.holders.remove(key, *this);
  const core::Node& node = naming_.registry.core();
  const core::EntryPtr live = node.instance(key).entry;
  const bool owns = live && live->record.registration->incarnation == held.incarnation;
  if (owns && (naming_.holders.has(key) || (held.was_live && !node.refill().single)))
    return naming_.holders.withdraw(caller, *live, std::move(done));
  naming_.registry.execute(caller, core::Cancel{key, held.incarnation}, std::move(done));
}

bool Registrations::needs_registration(const Held& held) const {
  const core::InstanceState state = naming_.registry.core().instance(held.command.key);
  if (!state.entry || core::is_withdrawn(state.entry->record)) return true;
  if (core::is_checked(state.entry->record)) return false;
  const core::Incarnation live = state.entry->record.registration->incarnation;
  if (live > held.incarnation) return state.lease != core::LeaseState::ok;
  // UNKNOWN is left by an override that had replaced the reported status.
  return live < held.incarnation || state.entry->visible == core::Status::unknown;
}

void Registrations::on_vacancy() {
  if (!std::exchange(lost_, true)) ask_for_life_();
}

std::size_t Registrations::renew() {
  for (const auto& [name, service] : services_) {
    for (const Held& held : service.instances) {
      naming_.registry.execute(service.caller, core::Renew{.key = held.command.key, .incarnation = held.incarnation},
                               [](const core::Outcome&) {});
      lost_ = lost_ || needs_registration(held);
    }
  }
  return size_;
}

void Registrations::restore() {
  lost_ = false;
  for (auto& [name, service] : services_)
    for (Held& held : service.instances)
      if (needs_registration(held)) write(service.caller, held, [](const core::Outcome&) {});
}

bool Registrations::are_allowed(Connection& connection) const {
  Connection then = connection;
  Request request;
  request.connection = &then;
  return std::ranges::all_of(services_, [&](const auto& item) {
    then.login = item.second.login;
    return naming_.access.has_role(request, Role::register_, item.second.instances.front().command.key.service);
  });
}

void Registrations::release() {
  naming_.counts.instances -= std::exchange(size_, 0);
  for (const auto& [name, service] : services_)
    for (const Held& held : service.instances) naming_.holders.remove(held.command.key, *this);
  services_.clear();
  lost_ = false;
}

std::vector<std::string> Registrations::services(std::size_t count_max) const {
  std::vector<std::string> out;
  for (const auto& [spelled, service] : services_) {
    if (out.size() == count_max) break;
    if (!service.instances.empty()) out.push_back(service.instances.front().command.key.service);
  }
  return out;
}

}  // namespace muster::api::nacos
