#include "server/api/nacos/naming.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "server/api/common/check_refusal.hpp"
#include "server/api/common/memory_refusal.hpp"
#include "server/api/nacos/marks.hpp"
#include "server/core/encoding/stored_requests.hpp"
#include "server/core/merge/late_removals.hpp"
#include "server/core/values/write_times.hpp"

namespace muster::api::nacos {
namespace {

/// Subscriptions and cached lists keep the selection.
constexpr std::size_t clusters_bytes_max = 512;

/// With that of its mark.
model::Metadata shown_metadata(const core::Entry& entry) {
  const model::PayloadView payload = model::unpacked(*entry.record.registration->payload);
  wire::HostOut host;
  wire::to_host(payload, entry.shown_patches(), /*spelled=*/true, {}, host);
  return {host.metadata.begin(), host.metadata.end()};
}

wire::Failure not_ready_failure() {
  return {wire::Code::not_ready, "This node is starting, and does not have the registry yet. Ask another node."};
}

/// A registration that ends with its program must not replace one that nobody would repeat.
wire::Failure persistent_conflict(const core::Entry& entry) {
  return {wire::Code::invalid, "the instance " + entry.id +
                                   " is persistent. To make it ephemeral, first deregister it with ephemeral=false."};
}

}  // namespace

CommandBatch::Done with_first_failure(Done done) {
  return [finish = std::move(done)](const std::vector<core::Outcome>& outcomes) { finish(first_failure(outcomes)); };
}

Naming::Naming(Registry& of_node, Background& background, Access& rules, core::SendAway& leaving,
               std::array<std::size_t, 2> slots, Settings initial, Warn warn)
    : registry(of_node),
      access(rules),
      send_away(leaving),
      settings(std::move(initial)),
      lists(of_node, background, slots[0]),
      instances(of_node, slots[1]),
      holders(of_node),
      earlier_readers(of_node),
      warn_(std::move(warn)) {}

std::optional<wire::Failure> Naming::admit(Request& request, Role role, Traffic traffic) {
  const auto problem = access.admit(request, role, traffic, Overload::delay);
  if (!problem) return std::nullopt;
  return forbidden_failure(*problem);
}

wire::OrFailure<wire::ServiceName> Naming::service_to_write(const Request& request, Role role,
                                                            const wire::Names& names) {
  auto service = wire::service_name(names, settings.shared, settings.instance);
  if (const auto* name = std::get_if<wire::ServiceName>(&service))
    if (const auto problem = access.check_service(request, role, name->key)) return forbidden_failure(*problem);
  if (const auto* failure = std::get_if<wire::Failure>(&service); failure != nullptr && role == Role::register_)
    return noted(request, {model::service_key(wire::scope_prefix(names, settings.shared) + names.service), {}},
                 *failure);
  return service;
}

wire::OrFailure<ListQuery> Naming::list_query(const Request& request, wire::Names names, std::string clusters,
                                              bool healthy_only) const {
  auto service = wire::service_name(names, settings.shared, settings.instance);
  if (auto* failure = std::get_if<wire::Failure>(&service)) return std::move(*failure);
  if (const auto problem = access.check_service(request, Role::read, std::get<wire::ServiceName>(service).key))
    return forbidden_failure(*problem);
  if (clusters.size() > clusters_bytes_max)
    return wire::Failure{wire::Code::invalid,
                         "clusters must have at most " + std::to_string(clusters_bytes_max) + " bytes"};
  return ListQuery{std::move(names), std::get<wire::ServiceName>(std::move(service)), std::move(clusters),
                   healthy_only};
}

wire::OrFailure<core::Register> Naming::registration(const Request& request, const wire::ServiceName& service,
                                                     wire::Host host) {
  const bool ephemeral = host.ephemeral;
  const core::Key key{service.key, wire::instance_id(host)};
  if (!ephemeral && !settings.allows_checks) return refuse_persistent(request, key);
  const model::Check check = ephemeral ? model::Check() : instances.check_of_cluster(service, host.cluster);
  auto mapped = wire::to_instance(std::move(host), service, settings.instance, check);
  if (auto* failure = std::get_if<wire::Failure>(&mapped)) return noted(request, key, std::move(*failure));
  auto& [id, instance, status] = std::get<wire::MappedHost>(mapped);
  // Eureka's clients split the VIP address at commas and trim it, so it may stand for other services.
  const bool has_other_vips = service.key.find_first_of(", ") != std::string::npos;
  if (const auto problem = access.check_names(request, service.key, has_other_vips ? &instance : nullptr))
    return forbidden_failure(*problem);
  core::Register command;
  command.key = {service.key, std::move(id)};
  if (const core::EntryPtr known = registry.core().instance(command.key).entry) {
    if (const std::string_view other = instances.spelling(*known); !other.empty() && other != service.spelled)
      return wire::Failure{wire::Code::invalid, "the service " + std::string(other) + " has the instance " + known->id +
                                                    ", so " + service.spelled +
                                                    " cannot have it too: the names differ only in case. Use one "
                                                    "spelling, or deregister that instance first."};
    if (ephemeral && core::is_checked(known->record)) return persistent_conflict(*known);
    command.new_incarnation = !ephemeral && !core::is_checked(known->record);  // its connection can no longer end it
  }
  command.payload = model::pack(instance);
  command.reported = status;
  return command;
}

void Naming::register_instance(const core::CallerPtr& caller, core::Register command,
                               std::function<void(core::Outcome)> done) {
  const core::Node& node = registry.core();
  if (const core::EntryPtr live = node.instance(command.key).entry) {
    keep_mark(*live, command);
  } else if (const core::EntryPtr ended = node.ended(command.key); ended && ended->record.registration) {
    if (registry.wall_ms() < removal_ms(*ended) + core::Disabling::memory_ms) inherit_mark(ended->record, command);
  } else if (node.version_ms(registry.monotonic()) <
             node.removed_ms(command.key) + core::VersionMs{core::Disabling::memory_ms}) {
    inherit_mark({}, command);  // this node has seen only its removal
  }
  if (!model::has_check(*command.payload)) return registry.execute(caller, std::move(command), std::move(done));
  auto then = [this, caller, finish = std::move(done)](core::Outcome outcome) {
    if (outcome.result == core::Result::check_refused)
      access.warn(*caller, "persistent Nacos instance refused", check_refusal_text(outcome));
    if (!outcome.unresolved_name.empty())
      access.warn(*caller, "host name not resolved", unresolved_name_warning(outcome));
    finish(std::move(outcome));
  };
  registry.execute(caller, std::move(command), /*confirm=*/true, std::move(then));
}

void Naming::register_program(const Request& request, const wire::ServiceName& service, const wire::Host& host,
                              Done done) {
  auto read = registration(request, service, host);
  if (auto* failure = std::get_if<wire::Failure>(&read)) return done(std::move(*failure));
  auto& command = std::get<core::Register>(read);
  command.lease = wire::heartbeat_lease(host.metadata);
  core::EntryPtr earlier = instance_of_program(service, host);
  if (earlier && host.ephemeral && core::is_checked(earlier->record)) return done(persistent_conflict(*earlier));
  if (earlier && earlier->id == command.key.id) earlier = nullptr;
  // New data must outrank the old, which another node may still have or bring back. But a connection that renews the
  // instance needs its incarnation.
  if (const auto known = registry.core().instance(command.key); known.entry && host.ephemeral) {
    const core::Registration& before = *known.entry->record.registration;
    command.new_incarnation = (*before.payload != *command.payload || before.reported != command.reported) &&
                              (!is_held(*known.entry) || known.lease != core::LeaseState::ok);
  }
  auto then = [this, caller = request.caller, earlier, finish = std::move(done)](const core::Outcome& outcome) {
    if (!earlier || !core::executed(outcome.result)) return finish(write_failure(outcome));
    execute_all(registry, caller, {core::Cancel{earlier->key(), earlier->record.registration->incarnation}},
                with_first_failure(finish));
  };
  register_instance(request.caller, std::move(command), std::move(then));
}

void Naming::cancel_program(const core::CallerPtr& caller, const wire::ServiceName& service, const wire::Host& address,
                            Done done) {
  const core::EntryPtr own = instance_of_program(service, address);
  const std::vector<core::EntryPtr> entries = own ? std::vector{own} : instances.named_by(service, address);
  const core::Key key{service.key, wire::instance_id(address)};
  // The response is a success in any case, so it must also hold for a registration that has not arrived here yet.
  if (!address.ephemeral && !(own && core::is_checked(own->record))) {
    const core::Key plain{service.key, wire::instance_id({.ip = address.ip, .port = address.port})};
    const bool is_taken =
        !entries.empty() || registry.core().instance(key).entry || registry.core().instance(plain).entry;
    std::vector<core::Command> commands;
    for (const core::Key& each : is_taken ? std::set{core::removal_of_checked_at(plain)} : std::set{key, plain})
      if (!registry.core().instance(each).entry && !model::check_instance_id(each.id, settings.instance))
        commands.emplace_back(core::Cancel{.key = each, .even_if_unknown = true});
    for (const core::EntryPtr& entry : entries)
      if (core::is_checked(entry->record)) commands.emplace_back(core::Cancel{entry->key()});
    return execute_all(registry, caller, std::move(commands), with_first_failure(std::move(done)));
  }
  cancel(caller, entries, address.ephemeral, std::move(done));
}

/// An instance with heartbeats can ask for the same terms, but only with its metadata.
bool Naming::is_held(const core::Entry& entry) {
  if (core::is_checked(entry.record)) return false;
  if (holders.has(entry.key())) return true;
  if (entry.record.registration->lease != connection_lease && !core::is_withdrawn(entry.record)) return false;
  return !instances.spelling(entry).empty() &&
         wire::heartbeat_lease(shown_metadata(entry)).duration_s != entry.record.registration->lease.duration_s;
}

core::EntryPtr Naming::instance_of_program(const wire::ServiceName& service, const wire::Host& address) {
  const auto is_own = [&](const core::EntryPtr& entry) {
    return entry && instances.spelling(*entry) == service.spelled && !is_held(*entry);
  };
  const core::Key plain{service.key, wire::instance_id({.ip = address.ip, .port = address.port})};
  for (const core::Key& key : {core::Key{service.key, wire::instance_id(address)}, plain})
    if (core::EntryPtr entry = registry.core().instance(key).entry; is_own(entry)) return entry;
  for (const core::EntryPtr& entry : instances.in_other_clusters(plain))
    if (is_own(entry)) return entry;
  return nullptr;
}

std::optional<model::LeaseRequest> Naming::marked_lease(const core::Entry& entry) {
  const auto& overrides = entry.record.metadata_overrides;
  const auto names_a_time = [](const auto& item) { return item.first.starts_with("preserved."); };
  if (!overrides || std::ranges::none_of(*overrides, names_a_time)) return std::nullopt;
  if (instances.spelling(entry).empty() || holders.has(entry.key())) return std::nullopt;
  const model::LeaseRequest wanted = wire::heartbeat_lease(shown_metadata(entry));
  const model::LeaseTerms& terms = entry.record.registration->lease;
  if (wanted == model::LeaseRequest{terms.interval_s, terms.duration_s}) return std::nullopt;
  return wanted;
}

/// Nacos removes an instance when its connection ends, or some time after its last heartbeat.
core::WallMs Naming::removal_ms(const core::Entry& ended) {
  // The entry has that time only at a node that has seen the instance leave.
  const auto& end = ended.record.tombstone;
  const core::WallMs ended_ms = end ? core::time_of_write(ended.record, end->version()) : ended.times.evicted_ms;
  if (core::is_cancelled(ended.record)) return ended_ms;
  const core::WallMs lease_s = ended.record.registration->lease.duration_s;
  const core::WallMs timeout_s = is_held(ended) ? 0 : wire::removal_timeout_s(shown_metadata(ended));
  return ended_ms + (timeout_s - lease_s) * 1000;
}

std::vector<core::Command> Naming::late_removal_of(const core::Entry& entry) {
  if (instances.spelling(entry).empty()) return {};
  const std::size_t before_port = entry.id.find(':', entry.id.starts_with('[') ? entry.id.find(']') : 0);
  const core::Key plain{*entry.service, entry.id.substr(0, entry.id.find(':', before_port + 1))};
  const core::Node& node = registry.core();
  return core::late_removal(entry, std::max(plain.id == entry.id ? 0 : node.removed_ms(plain),
                                            node.removed_ms(core::removal_of_checked_at(plain))));
}

void Naming::cancel(const core::CallerPtr& caller, const std::vector<core::EntryPtr>& entries, bool ephemeral,
                    Done done) {
  const core::NodeState state = registry.core().state();
  if (entries.empty() && (state == core::NodeState::cold || state == core::NodeState::syncing))
    return done(not_ready_failure());
  CommandBatch open;
  for (const core::EntryPtr& entry : entries) {
    if (core::is_checked(entry->record) == ephemeral) continue;
    const bool is_renewed = registry.core().instance(entry->key()).lease == core::LeaseState::ok;
    if (is_held(*entry) && (holders.has(entry->key()) || (is_renewed && !registry.core().refill().single)))
      holders.withdraw(caller, *entry, caller->keeps_connection ? open.one_more() : [](const core::Outcome&) {});
    else
      registry.execute(caller, core::Cancel{entry->key()}, /*confirm=*/!ephemeral, open.one_more());
  }
  open.close(with_first_failure(std::move(done)));
}

std::optional<wire::Failure> Naming::check_ready() {
  if (registry.ready()) return std::nullopt;
  earlier_readers.note_starting();
  return not_ready_failure();
}

wire::Failure Naming::noted(const Request& request, const core::Key& key, wire::Failure failure) {
  access.note_refused_registration(request, key, {failure.setting, failure.message});
  return failure;
}

wire::Failure Naming::refuse_persistent(const Request& request, const core::Key& key) {
  access.note_refused_registration(request, key,
                                   {"checks.allow", "it is persistent, and the nodes may check no address"});
  const std::string message =
      "The nodes check persistent instances, so an operator must first add their network to checks.allow. Or register "
      "the instance as ephemeral (in Go: Ephemeral: true; in Spring: spring.cloud.nacos.discovery.ephemeral=true).";
  if (!std::exchange(logged_persistent_, true))
    warn_("nacos request refused address=" + request.caller->address + ": " + message +
          " This is logged once; muster_nacos_errors_total counts the refusals");
  return {wire::Code::not_implemented, message};
}

wire::Failure forbidden_failure(const Problem& problem) {
  return {wire::Code::forbidden, problem.detail};
}

wire::Failure refilling_failure() {
  return {wire::Code::not_ready,
          "The registry has started without data, and instances are still registering. Keep your list for now."};
}

std::optional<wire::Failure> write_failure(const core::Outcome& outcome) {
  if (outcome.result == core::Result::not_ready) return not_ready_failure();
  if (outcome.result == core::Result::check_refused) {
    const bool may_pass_later = outcome.check_refusal == core::CheckRefusal::earlier_release ||
                                outcome.check_refusal == core::CheckRefusal::not_saved;
    return wire::Failure{
        may_pass_later ? wire::Code::over_limit : wire::Code::invalid,
        (outcome.not_stored ? "The change is not confirmed: " : "The persistent instance is refused: ") +
            check_refusal_text(outcome) + "."};
  }
  if (outcome.result != core::Result::limit_reached) return std::nullopt;
  if (outcome.limit == core::memory_limit_name)
    return wire::Failure{wire::Code::over_limit, std::string(memory_refusal_text)};
  return wire::Failure{wire::Code::over_limit, "A limit is reached. An operator can raise " + outcome.limit + "."};
}

std::optional<wire::Failure> first_failure(const std::vector<core::Outcome>& outcomes) {
  for (const core::Outcome& outcome : outcomes)
    if (auto failure = write_failure(outcome)) return failure;
  return std::nullopt;
}

}  // namespace muster::api::nacos
