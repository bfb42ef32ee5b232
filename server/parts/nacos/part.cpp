#include "server/parts/nacos/part.hpp"

#include <utility>

#include "server/api/calls/call_tally.hpp"
#include "server/api/http/uri.hpp"
#include "server/api/nacos/app_name.hpp"
#include "server/api/nacos/nacos_api.hpp"
#include "server/api/watch/watch_clients.hpp"
#include "server/net/io/ports.hpp"
#include "server/net/server.hpp"
#include "server/parts/nacos/settings.hpp"

namespace muster::parts::nacos {
namespace {

class NacosPart final : public Part {
 public:
  explicit NacosPart(const Surroundings& surroundings)
      : surroundings_(surroundings),
        api_(surroundings.registry, surroundings.background, surroundings.apis.access(), surroundings.apis.send_away(),
             surroundings.apis.watch_hub().schedule, {surroundings.apis.new_slot(), surroundings.apis.new_slot()}, {},
             surroundings.warn) {
    api_.on_poll([this](const api::Request& request, std::string_view service, std::string_view app) {
      const api::Registry& registry = surroundings_.registry;
      const auto [identity, address, agent, own_names] = api::watch_client_of(request);
      const std::string of_app = api::percent_encode(api::nacos::service_of_app(app, service));
      polls_.note(service, {identity, address, agent, own_names.empty() ? std::string_view(of_app) : own_names},
                  core::Monotonic{0}, {registry.monotonic(), registry.wall_ms()});
    });
    api_.on_configuration_request(surroundings.on_configuration_request);
    surroundings.apis.add_watchers([this](const std::string& service) { return watchers_of(service); });
    surroundings.apis.add_calls([this](api::CallTally& tally) {
      api_.add_calls(tally);
      tally.add_polls(polls_);
    });
  }

  void configure(const config::Settings& settings) override {
    api_.reconfigure(api_settings(settings));
    if (!ports_) listen();
  }
  std::vector<Metric> metrics() const override;

 private:
  void listen();
  peer::Watchers watchers_of(const std::string& service) const;

  const Surroundings& surroundings_;
  api::RecentPolls polls_{surroundings_.registry.memory().shares};
  api::nacos::NacosApi api_;
  std::unique_ptr<net::PortPair> ports_;
};

void NacosPart::listen() {
  const config::Endpoint& place = surroundings_.listen_addresses.at(listen_key);
  ports_ = surroundings_.server.listen({.address = place.host,
                                        .port = place.port,
                                        .grpc_offset = grpc_port_offset,
                                        .handler = surroundings_.apis.mount("nacos", {}, api_.http()),
                                        .refuse = api::nacos::plain_text_error,
                                        .service = &api_.grpc_service()});
  surroundings_.inform("nacos address=" + place.host + " http_port=" + std::to_string(ports_->http_port()) +
                       " grpc_port=" + std::to_string(ports_->grpc_port()));
}

peer::Watchers NacosPart::watchers_of(const std::string& service) const {
  const core::Monotonic now = surroundings_.registry.monotonic();
  peer::Watchers out;
  out.rows = api_.subscribers(service);
  out.truncated = polls_.overflows(now);
  polls_.for_each(service, now, [&](const api::WatchClientView& client, const api::RecentPolls::Poll& poll) {
    const auto& [identity, address, agent, own_names] = client;
    out.rows.push_back({std::string(identity), std::string(address), std::string(agent), peer::WatchKind::poll,
                        peer::WatchVia::service, 1, poll.since_ms});
  });
  return out;
}

std::vector<Metric> NacosPart::metrics() const {
  const api::nacos::Counts& counts = api_.counts();
  Metric requests{"muster_nacos_requests_total", "Requests of Nacos clients over gRPC.", "type", {}};
  for (const auto& [type, count] : counts.requests) requests.series.emplace_back(type, static_cast<double>(count));
  Metric errors{"muster_nacos_errors_total", "Failed requests of Nacos clients, by errorCode.", "code", {}};
  for (const auto& [code, count] : counts.failures)
    errors.series.emplace_back(std::to_string(static_cast<unsigned>(code)), static_cast<double>(count));
  return {single_metric("muster_nacos_connections", "Open gRPC connections of Nacos clients.", counts.connections),
          single_metric("muster_nacos_instances", "Instances that these connections keep alive.", counts.instances),
          single_metric("muster_nacos_subscriptions", "Subscriptions of these connections.", counts.subscriptions),
          single_metric("muster_nacos_pushes_total", "Lists that were pushed to subscribers.", counts.pushes),
          std::move(requests),
          std::move(errors)};
}

}  // namespace

api::nacos::Settings api_settings(const config::Settings& settings) {
  const auto& own = settings.parts.get<Settings>();
  api::nacos::Settings out;
  if (!own.default_namespace.empty()) out.shared.namespace_id = own.default_namespace;
  if (!own.default_group.empty()) out.shared.group = own.default_group;
  out.instance = settings.instance;
  out.body_bytes_max = settings.http.inflated_body_bytes;
  out.depth_max = settings.http.body_depth;
  out.allows_checks = !settings.checks.allow.empty();
  out.connection_instances_max = own.connection_instances;
  out.instances_max = settings.limits.instances;
  out.connection_subscriptions_max = own.connection_subscriptions;
  out.subscriptions_max = own.subscriptions;
  return out;
}

PartKind part_kind() {
  return {
      .keys = keys,
      .is_configured = [](const config::Settings& settings) { return !settings.parts.get<Settings>().listen.empty(); },
      .make = make_part<NacosPart>,
      .flags = {{"--nacos-listen", listen_key, "HOST:PORT",
                 "Serve Nacos clients: HTTP here, and gRPC at the port plus 1000"}},
      .clients = "Nacos",
      .listen_key = listen_key,
      .grpc_port_offset = grpc_port_offset};
}

}  // namespace muster::parts::nacos
