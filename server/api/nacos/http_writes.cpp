#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "proto/model/sorting.hpp"
#include "proto/nacos/read.hpp"
#include "server/api/common/client_kind.hpp"
#include "server/api/http/uri.hpp"
#include "server/api/http/warning.hpp"
#include "server/api/nacos/http_call.hpp"

// The HTTP requests that register, renew, mark and remove instances, and that create and remove services.
namespace muster::api::nacos {
namespace {

constexpr unsigned beat_accepted = 10'200, beat_of_unknown = 20'404;
constexpr std::size_t batch_addresses_max = 1'000;

Response ok_response(Edition edition) {
  return edition == Edition::v1 ? text_response("ok") : result_response(edition, R"("ok")");
}

/// Java's client adopts the interval of the response. Version 2 has no envelope here.
Response beat_response(Edition edition, bool accepted, const core::EntryPtr& entry) {
  if (edition == Edition::v3_client)
    return accepted ? ok_response(edition)
                    : json_response(R"({"code":21003,"message":"instance not found","data":null})");
  const bool has_lease = entry && !core::is_checked(entry->record);
  const std::uint64_t interval_s = has_lease ? entry->record.registration->lease.interval_s : 5;
  std::string text;
  muster::v1::JsonWriter out(text);
  out.open_object().count("code", accepted ? beat_accepted : beat_of_unknown);
  out.count("clientBeatInterval", interval_s * 1000).boolean("lightBeatEnabled", true).close_object();
  return json_response(std::move(text));
}

/// Clients encode a selector twice. Java's sends one with an empty expression if the program has given none.
bool selects_all(std::string_view selector, int depth_max) {
  if (selector.empty() || selector == "null" || selector == "[]") return true;
  const auto read = wire::read_metadata(percent_decode(selector, /*plus_is_space=*/true).value_or(""), depth_max);
  const auto* const fields = std::get_if<model::Metadata>(&read);
  return fields != nullptr && std::ranges::none_of(*fields, [](const auto& field) {
           return field.first == "expression" && !field.second.empty();
         });
}

}  // namespace

std::optional<wire::ServiceName> HttpCall::service_to_write(Role role) const {
  return checked(naming.service_to_write(request, role, parameters.names()));
}

std::optional<core::Register> HttpCall::registration(const wire::ServiceName& service, wire::Host host) const {
  const model::LeaseRequest lease = wire::heartbeat_lease(host.metadata);
  auto command = checked(naming.registration(request, service, std::move(host)));
  if (command) command->lease = lease;
  return command;
}

Done HttpCall::respond_when_done() const {
  return [&shared = naming, &to = *responder, as = edition](const std::optional<wire::Failure>& failure) {
    to.respond(failure ? failure_response(shared, as, *failure) : ok_response(as));
  };
}

/// Without `json`, a success is "ok".
void HttpCall::write_marks(std::vector<core::Command> commands, std::string json) const {
  auto done = [&shared = naming, &to = *responder, as = edition,
               data = std::move(json)](const std::vector<core::Outcome>& outcomes) {
    if (const auto failure = first_failure(outcomes)) return to.respond(failure_response(shared, as, *failure));
    Response response = data.empty() ? ok_response(as) : result_response(as, data);
    if (std::ranges::any_of(outcomes, &core::Outcome::not_stored)) add_warning(response, not_stored_warning);
    to.respond(std::move(response));
  };
  execute_all(naming.registry, request.caller, std::move(commands), std::move(done));
}

void HttpCall::register_instance() {
  const wire::Host host = parameters.host(naming.settings.depth_max);
  if (const auto service = service_to_write(Role::register_))
    naming.register_program(request, *service, host, respond_when_done());
}

void HttpCall::register_or_renew() {
  if (!parameters.boolean("heartBeat", false)) return register_instance();
  if (auto host = checked<wire::Host>(parameters.address_and_cluster())) renew(std::move(*host), /*describes=*/false);
}

void HttpCall::replace_mark() {
  update_instance(MarkUpdate::Kind::replace);
}

void HttpCall::patch_mark() {
  if (edition == Edition::v2) edition = Edition::v1;  // Nacos has no envelope here
  update_instance(parameters.text("metadata").empty() ? MarkUpdate::Kind::add_metadata
                                                      : MarkUpdate::Kind::replace_metadata);
}

void HttpCall::update_instance(MarkUpdate::Kind kind) {
  const wire::Host address = parameters.address_and_cluster();
  const MarkUpdate update{parameters.enabled(), parameters.weight(), parameters.metadata(naming.settings.depth_max),
                          kind};
  const auto service = service_to_write(Role::register_or_operate);
  if (!service) return;
  std::vector<core::EntryPtr> entries = naming.instances.all_at(*service, address);
  if (entries.empty() && address.cluster.empty())
    if (core::EntryPtr entry = naming.instance_of_program(*service, address)) entries.push_back(std::move(entry));
  if (entries.empty()) {
    const bool replaces = kind == MarkUpdate::Kind::replace;
    return fail(naming.check_ready().value_or(wire::Failure{replaces ? wire::Code::invalid : wire::Code::not_found,
                                                            "the instance is not registered",
                                                            replaces ? wire::Detail::instance : wire::Detail::none}));
  }
  std::vector<core::Command> commands;
  for (const core::EntryPtr& entry : entries)
    if (const auto failure = update_mark(*entry, *naming.instances.describe(*entry, *service), update,
                                         naming.settings.instance, commands))
      return fail(*failure);
  write_marks(std::move(commands));
}

void HttpCall::add_metadata() {
  update_metadata(MarkUpdate::Kind::add_metadata);
}

void HttpCall::remove_metadata() {
  update_metadata(MarkUpdate::Kind::remove_metadata);
}

/// Without `instances`, it changes all. Unknown ones are skipped.
void HttpCall::update_metadata(MarkUpdate::Kind kind) {
  parameters.require("metadata");
  const MarkUpdate update{.metadata = parameters.metadata(naming.settings.depth_max), .kind = kind};
  const auto service = service_to_write(Role::register_or_operate);
  if (!service) return;
  if (const auto failure = naming.check_ready()) return fail(*failure);
  const std::string_view listed = parameters.text("instances");
  const auto addresses =
      checked(wire::read_hosts(listed.empty() ? "[]" : listed, naming.settings.depth_max, batch_addresses_max));
  if (!addresses) return;
  std::vector<core::Command> commands;
  core::ListView entries = addresses->empty() ? naming.instances.all(*service) : core::ListView();
  for (const wire::Host& address : *addresses)
    for (core::EntryPtr& entry : naming.instances.all_at(*service, address)) entries.push_back(std::move(entry));
  model::stable_sort(entries, [](const core::EntryPtr& a, const core::EntryPtr& b) { return a->id < b->id; });
  entries.erase(std::unique(entries.begin(), entries.end()), entries.end());
  std::string json;
  muster::v1::JsonWriter out(json);
  out.open_object().key("updated").open_array();
  for (const core::EntryPtr& entry : entries) {
    const wire::HostOut& host = *naming.instances.describe(*entry, *service);
    if (const auto failure = update_mark(*entry, host, update, naming.settings.instance, commands))
      return fail(*failure);
    out.text(std::string(host.ip) + ':' + std::to_string(host.port) + ":unknown:" + std::string(host.cluster) +
             (host.checks.empty() ? ":ephemeral" : ":persist"));
  }
  out.close_array().close_object();
  write_marks(std::move(commands), std::move(json));
}

void HttpCall::cancel_instance() {
  const wire::Host address = parameters.address_and_cluster();
  if (const auto service = service_to_write(Role::register_or_operate))
    naming.cancel_program(request.caller, *service, address, respond_when_done());
}

/// A service is only its instances, so there is nothing to store. Settings that would change its lists are refused.
void HttpCall::define_service() {
  if (!service_to_write(Role::register_)) return;
  const std::string_view threshold = parameters.text("protectThreshold"), metadata = parameters.text("metadata");
  if (!threshold.empty() && wire::parse_number(threshold) != 0.0)
    return fail({wire::Code::not_implemented,
                 "muster keeps no protectThreshold for a service, so leave it at 0. With self_preservation.enabled, "
                 "every service keeps its instances if most of them stop responding together."});
  if (!selects_all(parameters.text("selector"), naming.settings.depth_max))
    return fail(
        {wire::Code::not_implemented,
         "muster keeps no selector for a service, so leave it out. Let callers choose by cluster or metadata."});
  Response response = ok_response(edition);
  if (!metadata.empty() && metadata != "{}" && metadata != "[]" && metadata != "null") {
    const std::string warning = "The metadata of a service is not stored. Put it into that of its instances.";
    naming.access.warn(*request.caller, "metadata of a Nacos service", warning);
    add_warning(response, warning);
  }
  respond(std::move(response));
}

void HttpCall::remove_service() {
  const auto service = service_to_write(Role::register_or_operate);
  if (!service) return;
  if (const auto failure = naming.check_ready()) return fail(*failure);
  const auto write = [](const ServiceHosts& hosts) -> wire::OrFailure<std::string> {
    bool is_empty = true;
    hosts.for_each_group([&](const HostGroup&) { is_empty = false; });
    if (is_empty) return std::string();
    return wire::Failure{wire::Code::invalid,
                         "the service is not empty: deregister its instances, and it goes by itself",
                         wire::Detail::service_in_use};
  };
  naming.lists.report_on_service(*service, "removal", write, [done = respond_when_done()](const auto& made) {
    const auto* const failure = std::get_if<wire::Failure>(&made->json);
    done(failure != nullptr ? std::optional(*failure) : std::nullopt);
  });
}

void HttpCall::renew_instance() {
  const std::string_view beat = parameters.text("beat");
  auto host =
      checked(beat.empty() ? parameters.address_and_cluster() : wire::read_beat(beat, naming.settings.depth_max));
  if (!host) return;
  if (host->cluster.empty()) host->cluster = parameters.text("clusterName");
  renew(std::move(*host), /*describes=*/!beat.empty());
}

/// Nacos keeps an instance for a while after it has become unhealthy, and a heartbeat brings it back as it was.
/// The heartbeat may come from a successor that has registered behind a partition. So the registration keeps its old
/// date, and loses to that one.
std::optional<core::Register> HttpCall::revival(const wire::ServiceName& service, const wire::Host& host) const {
  for (const core::EntryPtr& ended : lapsed.at({service.key, wire::instance_id({.ip = host.ip, .port = host.port})})) {
    if (naming.instances.spelling(*ended) != service.spelled || naming.registry.wall_ms() > naming.removal_ms(*ended))
      continue;
    const core::Registration& before = *ended->record.registration;
    const bool disabled = before.reported == core::Status::out_of_service;
    return core::Register{.key = ended->key(),
                          .payload = before.payload,
                          .reported = disabled ? before.reported : core::Status::up,
                          .lease = {before.lease.interval_s, before.lease.duration_s},
                          .dirty_ms = before.dirty_ms};
  }
  return std::nullopt;
}

/// Node's client never registers again, so a heartbeat that describes an unknown instance registers it.
void HttpCall::renew(wire::Host host, bool describes) {
  const auto service = service_to_write(Role::register_);
  if (!service) return;
  request.connection->renews = true;
  core::Key key{service->key, wire::instance_id(host)};
  core::EntryPtr known = naming.registry.core().instance(key).entry;
  if (!known && (known = naming.instance_of_program(*service, host))) key.id = known->id;
  const std::string_view spelling = known ? naming.instances.spelling(*known) : std::string_view();
  const bool of_other_service = !spelling.empty() && spelling != service->spelled;
  if (of_other_service && !describes) return respond(beat_response(edition, false, nullptr));
  if (known && !of_other_service && core::is_checked(known->record))
    return respond(beat_response(edition, true, known));
  std::optional<core::SendAway::Client> client;
  if (naming.send_away.active() && known && !client_kind(request).script)
    client = core::SendAway::client({request.caller->address, key.service, key.id});
  auto done = [&shared = naming, &to = *responder, as = edition, known, client](const core::Outcome& outcome) {
    if (const auto failure = write_failure(outcome)) return to.respond(failure_response(shared, as, *failure));
    const bool accepted = core::executed(outcome.result);
    if (accepted && client) {
      const std::chrono::seconds interval{known->record.registration->lease.interval_s};
      if (shared.send_away.fails_roamer(*client, interval, std::nullopt, shared.registry.monotonic()))
        return to.respond(cut_off_response());
    }
    to.respond(beat_response(as, accepted, outcome.state.entry ? outcome.state.entry : known));
  };
  std::optional<core::Register> again = known ? std::nullopt : revival(*service, host);
  if (!again && describes && (!known || of_other_service || known->visible == core::Status::unknown)) {
    if (!known && !naming.registry.core().ended(key)) naming.earlier_readers.note_data_loss(*request.caller);
    if (known && !of_other_service) host.cluster = naming.instances.describe(*known, *service)->cluster;
    again = registration(*service, std::move(host));
    if (!again) return;
  }
  if (const auto lease = known && !again ? naming.marked_lease(*known) : std::nullopt)
    again = core::Register{key, known->record.registration->payload, known->record.registration->reported, *lease};
  if (again) return naming.register_instance(request.caller, std::move(*again), std::move(done));
  // In Nacos, the health of an instance with heartbeats is only whether they arrive.
  if (!spelling.empty() && known->record.registration->reported == core::Status::down &&
      !core::override_value(known->record) && !naming.is_held(*known))
    naming.registry.execute(request.caller, core::SetStatus{key}, [](const core::Outcome&) {});
  naming.registry.execute(request.caller, core::Renew{std::move(key)}, std::move(done));
}

}  // namespace muster::api::nacos
