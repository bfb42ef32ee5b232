#include "server/api/v1/native_api.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "proto/model/service_name.hpp"
#include "server/api/http/problem.hpp"
#include "server/api/v1/deregistrations.hpp"
#include "server/api/v1/exchange.hpp"
#include "server/api/v1/preconditions.hpp"
#include "server/api/v1/problems.hpp"
#include "server/api/v1/reads.hpp"
#include "server/api/v1/recovery.hpp"
#include "server/api/v1/releases.hpp"
#include "server/api/v1/writes.hpp"

namespace muster::api::v1 {
namespace {

using RouteHandler =
    std::variant<void (Reads::*)(const ExchangePtr&), void (Writes::*)(const ExchangePtr&), void (Writes::*)(Exchange&),
                 void (Watches::*)(const ExchangePtr&), void (Recovery::*)(const ExchangePtr&),
                 void (Releases::*)(const ExchangePtr&), void (Deregistrations::*)(const ExchangePtr&)>;

constexpr Route<RouteHandler> routes[] = {
    {"/v1/services", Method::get, Role::read, &Reads::services},
    {"/v1/services/{service}", Method::get, Role::read, &Reads::service},
    {"/v1/services/{service}/instances", Method::post, Role::register_, &Writes::register_instance},
    {"/v1/services/{service}/instances/{id}", Method::get, Role::read, &Reads::instance},
    {"/v1/services/{service}/instances/{id}", Method::put, Role::register_, &Writes::register_instance},
    {"/v1/services/{service}/instances/{id}", Method::delete_, Role::register_or_operate, &Writes::cancel},
    {"/v1/services/{service}/instances/{id}/renew", Method::put, Role::register_, &Writes::renew},
    {"/v1/services/{service}/instances/{id}/status", Method::put, Role::register_, &Writes::set_status},
    {"/v1/services/{service}/instances/{id}/drain", Method::put, Role::operate, &Writes::drain},
    {"/v1/services/{service}/instances/{id}/drain", Method::delete_, Role::operate, &Writes::undrain},
    {"/v1/services/{service}/instances/{id}/enable", Method::put, Role::operate, &Writes::enable},
    {"/v1/services/{service}/instances/{id}/metadata", Method::patch, Role::register_or_operate,
     &Writes::patch_metadata},
    {"/v1/services/{service}/instances/{id}/metadata", Method::delete_, Role::register_or_operate,
     &Writes::undo_metadata},
    {"/v1/instances", Method::get, Role::read, &Reads::instances},
    {"/v1/hosts", Method::get, Role::read, &Reads::hosts},
    {"/v1/hosts/drain", Method::put, Role::operate_all, &Writes::drain_hosts},
    {"/v1/hosts/drain", Method::delete_, Role::operate_all, &Writes::undrain_hosts},
    {"/v1/summary", Method::get, Role::read, &Reads::summary},
    {"/v1/whoami", Method::get, Role::open, &Reads::whoami},
    {"/v1/watch", Method::get, Role::read, &Watches::open},
    {"/v1/watch/{stream}", Method::delete_, Role::read, &Watches::end},
    {"/v1/renew", Method::post, Role::register_, &Writes::renew_many},
    {"/v1/self-preservation", Method::get, Role::read, &Reads::self_preservation},
    {"/v1/self-preservation/{kind}", Method::delete_, Role::operate_all, &Writes::release_preservation},
    {"/v1/self-preservation/{kind}/{name...}", Method::delete_, Role::operate, &Writes::release_preservation},
    {"/v1/overrides", Method::get, Role::read, &Reads::overrides},
    {"/v1/node", Method::get, Role::read, &Reads::node},
    {"/v1/peers", Method::get, Role::read, &Reads::peers},
    {"/v1/diff", Method::get, Role::read, &Reads::diff},
    {"/v1/alerts", Method::get, Role::read, &Reads::alerts},
    {"/v1/retired/services/{service}", Method::put, Role::operate, &Writes::retire},
    {"/v1/retired/nodes/{node}", Method::put, Role::operate_all, &Writes::retire},
    {"/v1/snapshot", Method::get, Role::operate_all, &Recovery::snapshot},  // and `read`
    {"/v1/data-wait", Method::delete_, Role::operate_all, &Recovery::stop_waiting},
    {"/v1/events", Method::get, Role::read, &Reads::events},
    {"/v1/history", Method::get, Role::read, &Reads::history},
    {"/v1/watchers", Method::get, Role::read, &Reads::watchers},
    {"/v1/calls", Method::get, Role::read, &Reads::calls},
    {"/v1/services/{service}/split", Method::get, Role::read, &Releases::show_split},
    {"/v1/services/{service}/split", Method::put, Role::operate, &Releases::set_split},
    {"/v1/services/{service}/split", Method::delete_, Role::operate, &Releases::end_split},
    {"/v1/reports", Method::post, Role::read, &Releases::report},
    {"/v1/deregistrations", Method::get, Role::read, &Deregistrations::list},
    {"/v1/services/{service}/instances/{id}/restore", Method::put, Role::operate, &Deregistrations::restore},
};

Traffic traffic_of(const Route<RouteHandler>& route) {
  if (route.path.text().ends_with("/renew")) return Traffic::heartbeat;
  return route.method == Method::get || route.role == Role::read ? Traffic::read : Traffic::write;
}

/// Whether the path has an id that is an unencoded URL.
bool has_bare_url(const std::vector<std::string>& segments) {
  return segments.size() > 6 && segments[1] == "services" && segments[3] == "instances" && segments[4].ends_with(':') &&
         segments[5].empty();
}

/// Returns 404. If the id is an unencoded URL, returns 400 and explains how to encode it.
Response no_route(const Request& request, const std::vector<std::string>& segments) {
  if (has_bare_url(segments))
    return problem_response(
        field_problem({"id", "has slashes that are not encoded; write each as %2F", false}, "path"));
  return no_such_path(request.path());
}

/// Returns where to find what the client looks for at a path without GET.
std::string_view hint_for(const std::vector<std::string>& segments) {
  const bool instances = segments.size() == 4 && segments[3] == "instances";
  return instances ? "GET /v1/services/{service} lists the instances." : "";
}

/// Moves the service and the id from the path to `key`, as far as the route has them, and checks them.
std::optional<model::FieldError> read_key(const PathPattern& path, std::vector<std::string>& segments,
                                          const model::InstanceLimits& limits, core::Key& key) {
  std::optional<model::FieldError> error;
  if (const auto service = path.find("{service}")) {
    key.service = model::service_key(segments[*service]);
    error = model::check_service_name(key.service, limits);
  }
  if (const auto id = path.find("{id}")) {
    key.id = std::move(segments[*id]);
    if (!error) error = model::check_instance_id(key.id, limits);
  }
  if (error) error->too_large = false;  // a long name in the path gets 400, not 413
  return error;
}

}  // namespace

class NativeApi::Impl {
 public:
  Impl(Registry& registry, Background& background, Access& access, Settings settings, Documents documents)
      : registry_(registry),
        access_(access),
        settings_(std::move(settings)),
        recovery_(access, documents.recovery),
        watches_(registry, background, settings_.watch, settings_.instance),
        reads_(registry, background, access, watches_, documents),
        writes_(registry, access, settings_, std::move(documents.retire)),
        releases_(registry, settings_, writes_, std::move(documents.releases)) {}

  void handle(const Request& request, Responder& responder);
  void reconfigure(Settings settings) { settings_ = std::move(settings); }
  Watches& watches() { return watches_; }

 private:
  std::optional<Problem> check_named_services(const Exchange& exchange);
  void run_if_stored(const Route<RouteHandler>& route, Exchange& exchange, const Problem& name_problem);
  void run_if_true(const Route<RouteHandler>& route, Exchange& exchange);
  bool has_orphaned_override(const core::Key& key) const;
  void run(const Route<RouteHandler>& route, Exchange& exchange);
  void run(void (Writes::*handler)(Exchange&), Exchange& exchange) { (writes_.*handler)(exchange); }
  void run(void (Writes::*handler)(const ExchangePtr&), Exchange& exchange) {
    (writes_.*handler)(std::make_shared<const Exchange>(std::move(exchange)));
  }
  void run(void (Reads::*handler)(const ExchangePtr&), Exchange& exchange) {
    if (const auto problem = check_named_services(exchange)) return exchange.respond(problem_response(*problem));
    (reads_.*handler)(std::make_shared<const Exchange>(std::move(exchange)));
  }
  void run(void (Recovery::*handler)(const ExchangePtr&), Exchange& exchange) {
    (recovery_.*handler)(std::make_shared<const Exchange>(std::move(exchange)));
  }
  void run(void (Releases::*handler)(const ExchangePtr&), Exchange& exchange) {
    (releases_.*handler)(std::make_shared<const Exchange>(std::move(exchange)));
  }
  void run(void (Deregistrations::*handler)(const ExchangePtr&), Exchange& exchange) {
    if (const auto problem = check_named_services(exchange)) return exchange.respond(problem_response(*problem));
    (deregistrations_.*handler)(std::make_shared<const Exchange>(std::move(exchange)));
  }
  void run(void (Watches::*handler)(const ExchangePtr&), Exchange& exchange) {
    if (const auto problem = check_named_services(exchange)) return exchange.respond(problem_response(*problem));
    (watches_.*handler)(std::make_shared<const Exchange>(std::move(exchange)));
  }

  Registry& registry_;
  Access& access_;
  Settings settings_;
  Recovery recovery_;
  Watches watches_;  ///< refers to settings_
  Reads reads_;      ///< refers to watches_
  Writes writes_;    ///< refers to settings_
  Releases releases_;
  Deregistrations deregistrations_{registry_};
};

void NativeApi::Impl::handle(const Request& request, Responder& responder) {
  auto split = split_target(request.target);
  if (const auto* problem = std::get_if<Problem>(&split)) return responder.respond(problem_response(*problem));
  Exchange exchange{{request, &responder}, std::get<Target>(std::move(split)), {}};
  std::vector<std::string>& segments = exchange.target.segments;
  const auto [route, allowed] = find_route(routes, request.method, segments);
  if (is_health_check(request.method, allowed) && !registry_.ready())
    return responder.respond(problem_response(not_ready_problem()));
  if (route == nullptr)
    return responder.respond(allowed.empty() ? no_route(request, segments)
                                             : only_allowed(request, allowed, hint_for(segments)));
  auto problem = access_.admit(exchange.request, route->role, traffic_of(*route), Overload::refuse);
  // A batch of heartbeats can take milliseconds, so it must not delay the single ones.
  if (!problem && route->handler == RouteHandler(&Writes::renew)) request.connection->renews = true;
  const bool is_stream = route->handler == RouteHandler(&Watches::open);
  if (is_stream && problem && problem->limit.starts_with("rate_limits.")) return ask_to_return(exchange, *problem);
  if (!problem) {
    if (const auto error = read_key(route->path, segments, settings_.instance, exchange.key)) {
      access_.note_refused_request(exchange.request, setting_refusal(*error));
      return run_if_stored(*route, exchange, field_problem(*error, "path"));
    }
    problem = access_.check_service(exchange.request, route->role, exchange.key.service);
  }
  if (!problem) return run(*route, exchange);
  access_.note_refused_request(exchange.request, {problem->limit, "its client writes too often"});
  responder.respond(problem_response(*problem));
}

/// Refuses a read if the client may read none of the services in its query. Otherwise the others count as empty:
/// libraries follow all their services in one stream, which must not fail because of one name.
std::optional<Problem> NativeApi::Impl::check_named_services(const Exchange& exchange) {
  const ServiceFilter& readable = exchange.request.readable();
  if (readable.shows_all()) return std::nullopt;
  std::string service;
  for (const auto& [name, value] : exchange.target.query) {
    if (name == "vip") return std::nullopt;
    if (name != "service" && name != "full") continue;
    service = model::service_key(model::name_without_slashes(value));
    if (readable.shows(service)) return std::nullopt;
  }
  return service.empty() ? std::nullopt : access_.check_service(exchange.request, Role::read, service);
}

void NativeApi::Impl::run(const Route<RouteHandler>& route, Exchange& exchange) {
  access_.narrow_to(exchange.request, exchange.key.service);
  // A registration checks its preconditions itself, since its id may depend on the body.
  if (route.method != Method::get && has_precondition(exchange.request) &&
      route.handler != RouteHandler(&Writes::register_instance))
    return run_if_true(route, exchange);
  std::visit([&](auto handler) { run(handler, exchange); }, route.handler);
}

/// Executes a write if its preconditions are true. Those of the paths below an instance refer to the instance.
void NativeApi::Impl::run_if_true(const Route<RouteHandler>& route, Exchange& exchange) {
  if (!registry_.ready()) return exchange.respond(problem_response(not_ready_problem()));
  const auto kept = std::make_shared<Exchange>(std::move(exchange));
  const auto finish = [this, &route, kept](const core::Outcome& outcome) {
    if (const auto problem = check_preconditions(kept->request, outcome.state)) {
      // A request that fails without its precondition too gets that error (RFC 9110 13.2.1).
      const bool unknown = route.path.find("{id}") && !outcome.state.entry &&
                           !(route.role == Role::operate && has_orphaned_override(kept->key));
      if (!unknown) return kept->respond(problem_response(*problem));
      // A renewal creates nothing, and its own error tells whether to register again.
      if (route.handler != RouteHandler(&Writes::renew)) return kept->respond(problem_response(unknown_instance()));
    }
    std::visit([&](auto handler) { run(handler, *kept); }, route.handler);
  };
  if (!route.path.find("{id}")) return finish(core::Outcome());
  registry_.execute(kept->request.caller, core::ReadInstance{kept->key}, finish);
}

/// Handles a request with a name that could not be registered now. An earlier release, or a node with higher limits,
/// may have accepted it. Then everything works but a new registration.
void NativeApi::Impl::run_if_stored(const Route<RouteHandler>& route, Exchange& exchange, const Problem& name_problem) {
  const bool registers = route.handler == RouteHandler(&Writes::register_instance);
  if (registers || access_.check_service(exchange.request, route.role, exchange.key.service))
    return exchange.respond(problem_response(name_problem));
  const auto kept = std::make_shared<Exchange>(std::move(exchange));
  const auto finish = [this, &route, kept, name_problem](bool is_stored) {
    if (!is_stored) return kept->respond(problem_response(name_problem));
    run(route, *kept);
  };
  if (!route.path.find("{id}")) return finish(!registry_.ready() || registry_.service(kept->key.service) != nullptr);
  registry_.execute(kept->request.caller, core::ReadInstance{kept->key},
                    [this, &route, kept, finish](core::Outcome outcome) {
                      if (outcome.result != core::Result::unknown_instance) return finish(true);
                      if (route.role != Role::operate) return finish(false);  // only a drain outlives its instance
                      finish(has_orphaned_override(kept->key));
                    });
}

bool NativeApi::Impl::has_orphaned_override(const core::Key& key) const {
  const std::vector<core::OrphanedOverride> overrides = registry_.orphaned_overrides();
  return std::any_of(overrides.begin(), overrides.end(), [&](const auto& each) { return each.key == key; });
}

NativeApi::NativeApi(Registry& registry, Background& background, Access& access, Settings settings, Documents documents)
    : impl_(std::make_unique<Impl>(registry, background, access, std::move(settings), std::move(documents))) {}
NativeApi::~NativeApi() = default;

void NativeApi::handle(const Request& request, Responder& responder) {
  impl_->handle(request, responder);
}

void NativeApi::reconfigure(Settings settings) {
  impl_->reconfigure(std::move(settings));
}

void NativeApi::set_isolated(bool isolated) {
  impl_->watches().set_isolated(isolated);
}

const WatchCounts& NativeApi::watches() const {
  return impl_->watches().hub().counts;
}

WatchHub& NativeApi::watch_hub() {
  return impl_->watches().hub();
}

peer::Watchers NativeApi::watchers_of(const WatchersQuery& query) const {
  return impl_->watches().watchers_of(query.service, query.limit);
}

std::vector<Endpoint> NativeApi::endpoints() {
  return {std::begin(routes), std::end(routes)};
}

}  // namespace muster::api::v1
