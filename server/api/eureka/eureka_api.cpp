#include "server/api/eureka/eureka_api.hpp"

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include "proto/model/service_name.hpp"
#include "server/api/common/client_kind.hpp"
#include "server/api/common/cut_off.hpp"
#include "server/api/eureka/batches.hpp"
#include "server/api/eureka/errors.hpp"
#include "server/api/eureka/exchange.hpp"
#include "server/api/eureka/negotiate.hpp"
#include "server/api/eureka/path_names.hpp"
#include "server/api/eureka/python_refusals.hpp"
#include "server/api/eureka/reads.hpp"
#include "server/api/eureka/responses.hpp"
#include "server/api/eureka/writes.hpp"
#include "server/api/http/content.hpp"

namespace muster::api::eureka {
namespace {

using ReadHandler = void (Reads::*)(const ExchangePtr&);
using WriteHandler = void (Writes::*)(Exchange&);
using StatusHandler = void (StatusPage::*)(const Exchange&);
using BatchHandler = void (Batches::*)(Exchange&);
using RouteHandler = std::variant<ReadHandler, WriteHandler, StatusHandler, BatchHandler>;
using EurekaRoute = Route<RouteHandler>;

// Clients may send a version after /eureka. `apps/delta` is the delta. An application with the name "delta" is at
// `apps/DELTA`.
constexpr EurekaRoute routes[] = {
    {"/eureka/apps", Method::get, Role::read_all, &Reads::registry},
    {"/eureka/apps/delta", Method::get, Role::read_all, &Reads::delta},
    {"/eureka/apps/{app}", Method::get, Role::read, &Reads::service},
    {"/eureka/apps/{app}", Method::post, Role::register_, &Writes::register_instance},
    {"/eureka/apps/{app}/{id...}/status", Method::put, Role::register_or_operate, &Writes::set_override},
    {"/eureka/apps/{app}/{id...}/status", Method::delete_, Role::register_or_operate, &Writes::clear_override},
    {"/eureka/apps/{app}/{id...}/metadata", Method::put, Role::register_or_operate, &Writes::patch_metadata},
    {"/eureka/apps/{app}/{id...}", Method::put, Role::register_, &Writes::renew},
    {"/eureka/apps/{app}/{id...}", Method::delete_, Role::register_or_operate, &Writes::cancel},
    {"/eureka/apps/{app}/{id...}", Method::get, Role::read, &Reads::instance},
    {"/eureka/instances/{id...}", Method::get, Role::read, &Reads::by_id},
    {"/eureka/vips/{vip...}", Method::get, Role::read, &Reads::vip},
    {"/eureka/svips/{vip...}", Method::get, Role::read, &Reads::secure_vip},
    {"/eureka/status", Method::get, Role::read, &StatusPage::show},
    {"/eureka/asg/{group}/status", Method::put, Role::operate_all, &Writes::set_group_status},
    {"/eureka/peerreplication/batch", Method::post, Role::replicate, &Batches::execute},
};

Traffic traffic_of(const EurekaRoute& route) {
  if (route.handler == RouteHandler(&Writes::renew)) return Traffic::heartbeat;
  if (route.method != Method::get) return route.role == Role::replicate ? Traffic::heartbeat : Traffic::write;
  return route.handler == RouteHandler(&Reads::registry) ? Traffic::full_read : Traffic::read;
}

/// Whether the client keeps what it reads here, and so loses nothing if the read fails. py-eureka-client would
/// stay at this node all the same: see python_refusals.hpp.
bool survives_failure(ReadHandler read, const Request& request) {
  if (read == &Reads::delta || read == &Reads::registry) return !client_kind(request).py_eureka_client;
  return read == &Reads::vip || read == &Reads::secure_vip;
}

/// Whether `segment` is `word`. Ignores the matrix parameters (`;name=value`) that may follow each segment.
bool is_word(std::string_view segment, std::string_view word) {
  return segment.starts_with(word) && (segment.size() == word.size() || segment[word.size()] == ';');
}

/// Removes the version: clients send v1, v2, or any other text that their users configured.
void remove_version(std::vector<std::string_view>& segments) {
  const auto is_resource = [&](const Endpoint& route) { return is_word(segments[1], route.path.part(1)); };
  if (segments.size() > 2 && std::none_of(std::begin(routes), std::end(routes), is_resource))
    segments.erase(segments.begin() + 1);
}

/// The part of the path that `{name...}` matches, as sent. It can contain slashes, because some clients use URLs as
/// ids.
std::string_view long_name(const Target& target, const PathPattern& path) {
  const std::size_t at = *path.long_part();
  const std::string_view before = target.segments[at - 1];
  const char* const begin = before.data() + before.size() + 1;
  const bool is_last = at + 1 == path.size();
  const char* const end = is_last ? target.path.data() + target.path.size() : target.segments.back().data() - 1;
  return {begin, static_cast<std::size_t>(end - begin)};
}

/// All instances that a path can mean, the most likely first.
std::vector<core::Key> keys_in_path(std::string_view app, std::string_view id) {
  const std::vector<std::string> ids = names_in_path(id);
  std::vector<core::Key> keys;
  for (const std::string& service : services_in_path(app))
    for (const std::string& each : ids) keys.push_back({model::service_key(service), each});
  // An earlier release has stored names with their blanks. A new registration, which lacks them, takes over.
  std::stable_partition(keys.begin(), keys.end(),
                        [](const core::Key& key) { return trimmed(key.service) == key.service; });
  return keys;
}

/// Drops the meanings of `{app}` that the client may not read. If none is left, the key gets the first, to be refused.
void keep_readable_names(Exchange& exchange) {
  const ServiceFilter& readable = exchange.request.readable();
  if (readable.shows_all()) return;
  const std::string first = model::service_key(exchange.names.front());
  const auto is_hidden = [&](const std::string& name) { return !readable.shows(model::service_key(name)); };
  if (std::ranges::all_of(exchange.names, is_hidden))
    exchange.key.service = first;
  else
    std::erase_if(exchange.names, is_hidden);
}

void refuse_path(const Exchange& exchange) {
  respond_error(exchange, 400, "the name in the path cannot be decoded; encode it as UTF-8, and a plain % as %25");
}

/// Responds with 404 if the path has no methods. Otherwise lists them as Netflix's server does: in alphabetical order,
/// and with HEAD only in responses to OPTIONS.
Response no_route(const Request& request, std::vector<std::string_view> allowed) {
  Response response;
  response.status = 404;
  if (allowed.empty()) return response;
  std::sort(allowed.begin(), allowed.end());
  if (request.method == Method::options) {
    response.status = 200;
    return response.add_header("Allow", allow_header(allowed));
  }
  std::erase(allowed, "HEAD");
  const std::string methods = allow_header(allowed);
  response = error_response(405, "this path allows " + methods, error_format(request.header("Accept")));
  return response.add_header("Allow", methods);
}

/// Finds the first of several instances that is registered, and then runs the handler.
struct Search {
  const EurekaRoute& route;
  Exchange exchange;
  std::vector<core::Key> keys;
  std::size_t at = 0;
};

}  // namespace

class EurekaApi::Impl {
 public:
  Impl(Registry& registry, Background& background, Access& access, core::SendAway& send_away, Settings settings,
       ReplicasNow replicas)
      : registry_(registry),
        access_(access),
        send_away_(send_away),
        settings_(std::move(settings)),
        reads_(registry, background, settings_),
        writes_(registry, access, send_away, settings_),
        batches_(registry, access, settings_),
        status_page_(settings_, std::move(replicas), registry.wall_ms()) {}

  void handle(const Request& request, Responder& responder);
  void reconfigure(Settings settings);
  const Settings& settings() const { return settings_; }
  bool is_batch(const Request& head);
  Batches& batches() { return batches_; }
  ReaderCounts reader_counts() const { return reads_.reader_counts(); }

 private:
  void handle_instance(const EurekaRoute& route, Exchange& exchange, std::vector<core::Key> keys);
  void find(const std::shared_ptr<Search>& search);
  void run(const EurekaRoute& route, Exchange& exchange);

  Registry& registry_;
  Access& access_;
  core::SendAway& send_away_;
  Settings settings_;  ///< the next four members refer to it
  Reads reads_;
  Writes writes_;
  Batches batches_;
  StatusPage status_page_;
};

void EurekaApi::Impl::reconfigure(Settings settings) {
  const bool shows_otherwise = settings.presentation() != settings_.presentation();
  settings_ = std::move(settings);
  if (shows_otherwise) reads_.encode_anew();
}

bool EurekaApi::Impl::is_batch(const Request& head) {
  std::optional<Target> target = parse_target(head.target);
  if (!target || !batches_.enabled()) return false;
  remove_version(target->segments);
  const EurekaRoute* const route = find_route(routes, head.method, target->segments, is_word).route;
  return route != nullptr && route->role == Role::replicate && access_.will_have_role(head, route->role);
}

void EurekaApi::Impl::handle(const Request& request, Responder& responder) {
  const std::string_view accept = request.header("Accept");
  std::optional<Target> target = parse_target(request.target);
  if (!target)
    return respond_error(responder, 400, "the query cannot be decoded; encode it as UTF-8, and a plain % as %25",
                         error_format(accept));
  remove_version(target->segments);
  auto [route, allowed] = find_route(routes, request.method, target->segments, is_word);
  if (is_health_check(request.method, allowed) && !registry_.ready())
    return respond_not_ready(responder, error_format(accept));
  if (route == nullptr) return responder.respond(no_route(request, std::move(allowed)));
  if (route->role == Role::replicate && batches_.turn_away(request, responder)) return;
  const auto format = choose_format(request, accept, Preference::ordered);
  if (!format) return respond_empty(responder, 406);
  Exchange exchange{{request, &responder}, std::move(*target), *format, error_format(accept), {}, {}};
  if (const auto problem = access_.admit(exchange.request, route->role, traffic_of(*route), Overload::delay))
    return respond_error(exchange, problem->status, problem->detail);
  if (route->handler == RouteHandler(&Writes::renew)) request.connection->renews = true;
  if (std::holds_alternative<ReadHandler>(route->handler) && !registry_.ready())
    return respond_not_ready(responder, exchange.error_format);

  const PathPattern& path = route->path;
  const auto app = path.find("{app}");
  const auto name = path.long_part();
  const std::vector<std::string_view>& segments = exchange.target.segments;
  if (!app && !name) return run(*route, exchange);
  if (app && name) {
    const std::string_view id = long_name(exchange.target, path);
    if (!has_one_meaning(segments[*app]) || !has_one_meaning(id))
      return handle_instance(*route, exchange, keys_in_path(segments[*app], id));
    exchange.key.service = model::service_key(segments[*app]);
    exchange.key.id = std::string(id);
    return run(*route, exchange);
  }
  exchange.names = app ? services_in_path(segments[*app]) : names_in_path(long_name(exchange.target, path));
  if (exchange.names.empty()) return refuse_path(exchange);
  if (route->handler == RouteHandler(&Reads::service)) keep_readable_names(exchange);
  run(*route, exchange);
}

void EurekaApi::Impl::handle_instance(const EurekaRoute& route, Exchange& exchange, std::vector<core::Key> keys) {
  if (keys.empty()) return refuse_path(exchange);
  // Otherwise the refusal would show which of the instances exists.
  const auto is_allowed = [&](const core::Key& key) {
    return access_.has_role(exchange.request, route.role, key.service);
  };
  if (keys.size() > 1 && std::any_of(keys.begin(), keys.end(), is_allowed))
    return find(std::make_shared<Search>(Search{route, std::move(exchange), std::move(keys)}));
  exchange.key = std::move(keys.front());
  run(route, exchange);
}

void EurekaApi::Impl::find(const std::shared_ptr<Search>& search) {
  const auto finish = [this](Search& found, core::Key& key) {
    found.exchange.key = std::move(key);
    run(found.route, found.exchange);
  };
  if (search->at == search->keys.size()) return finish(*search, search->keys.front());
  registry_.execute(search->exchange.request.caller, core::ReadInstance{search->keys[search->at]},
                    [this, search, finish](const core::Outcome& outcome) {
                      if (outcome.state.entry) return finish(*search, search->keys[search->at]);
                      ++search->at;
                      find(search);
                    });
}

void EurekaApi::Impl::run(const EurekaRoute& route, Exchange& exchange) {
  // A registration has no key yet. Its handler checks the service in the body.
  if (const auto problem = access_.check_service(exchange.request, route.role, exchange.key.service))
    return respond_error(exchange, problem->status, problem->detail);
  const RouteHandler& handler = route.handler;
  if (const auto* const write = std::get_if<WriteHandler>(&handler)) {
    access_.narrow_to(exchange.request, exchange.key.service);
    if (batches_.enabled()) batches_.recognize_server(exchange.request);
    return (writes_.**write)(exchange);
  }
  if (const auto* const batch = std::get_if<BatchHandler>(&handler)) return (batches_.**batch)(exchange);
  if (const auto* const show = std::get_if<StatusHandler>(&handler)) return (status_page_.**show)(exchange);
  const ReadHandler read = std::get<ReadHandler>(handler);
  if (survives_failure(read, exchange.request) && fails_list_read(send_away_, exchange.request, exchange.request.path(),
                                                                  read == &Reads::delta, registry_.monotonic()))
    return exchange.respond(cut_off_response(exchange.error_format));
  (reads_.*read)(std::make_shared<const Exchange>(std::move(exchange)));
}

EurekaApi::EurekaApi(Registry& registry, Background& background, Access& access, core::SendAway& send_away,
                     Settings settings, ReplicasNow replicas)
    : impl_(std::make_unique<Impl>(registry, background, access, send_away, std::move(settings), std::move(replicas))) {
}

EurekaApi::~EurekaApi() = default;

void EurekaApi::handle(const Request& request, Responder& responder) {
  impl_->handle(request, responder);
}

void EurekaApi::reconfigure(Settings settings) {
  impl_->reconfigure(std::move(settings));
}

const Settings& EurekaApi::settings() const {
  return impl_->settings();
}

bool EurekaApi::is_batch(const Request& head) {
  return impl_->is_batch(head);
}

void EurekaApi::adapt_refusal(const Request& request, Response& refusal) {
  if (request.connection != nullptr) Readers::refused(*request.connection);
  adapt_refusal_for_python(request, refusal);
}

void EurekaApi::set_java_servers(JavaServers* servers) {
  impl_->batches().set_servers(servers);
}

ReaderCounts EurekaApi::reader_counts() const {
  return impl_->reader_counts();
}

std::vector<Endpoint> EurekaApi::endpoints() {
  return {std::begin(routes), std::end(routes)};
}

}  // namespace muster::api::eureka
