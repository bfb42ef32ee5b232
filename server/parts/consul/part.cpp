#include "server/parts/consul/part.hpp"

#include <algorithm>

#include "config/key_table.hpp"
#include "proto/model/peer_address.hpp"
#include "server/api/consul/consul_api.hpp"
#include "server/parts/interface/start_refused.hpp"

namespace muster::parts::consul {
namespace {

struct Settings {
  std::string listen;
  std::string datacenter = "dc1";
};

constexpr std::string_view listen_key = "consul.listen";

const char* refuse_listen(std::string_view text) {
  return text.empty() || config::parse_endpoint(text) ? nullptr : "must be HOST:PORT, such as \"127.0.0.1:8500\"";
}

/// It is a label in DNS.
const char* refuse_datacenter(std::string_view text) {
  const bool fits = text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") == std::string_view::npos;
  return fits && text != "service" && text != "addr" ? nullptr : "must be a name of small letters, digits, - and _";
}

using config::cluster_wide, config::key, config::Reload;

constexpr config::Key keys[] = {
    key<&Settings::listen>(listen_key, Reload::no, {0, 300}, refuse_listen),
    cluster_wide(key<&Settings::datacenter>("consul.datacenter", Reload::no, {1, 63}, refuse_datacenter)),
};

class ConsulPart final : public Part {
 public:
  explicit ConsulPart(const Surroundings& surroundings)
      : surroundings_(surroundings),
        api_(surroundings.registry, surroundings.apis.access(), surroundings.apis.watch_hub(),
             {surroundings.apis.new_slot(), surroundings.apis.new_slot()}) {}

  void configure(const config::Settings& settings) override {
    const config::Endpoint& place = surroundings_.listen_addresses.at(listen_key);
    if (!port_) listen(place);
    api_.reconfigure({.datacenter = settings.parts.get<Settings>().datacenter,
                      .address = model::host_in_url(place.host) + ":" + std::to_string(port_->http_port()),
                      .version = surroundings_.version,
                      .instance = settings.instance,
                      .body_bytes_max = settings.http.inflated_body_bytes,
                      .depth_max = settings.http.body_depth});
  }

  std::vector<Metric> metrics() const override {
    return {{"muster_consul_unsupported_total",
             "Requests for parts of Consul's API that muster lacks.",
             {},
             {{std::string(), static_cast<double>(api_.unsupported())}}}};
  }

 private:
  void listen(const config::Endpoint& place) {
    try {
      port_ = surroundings_.server.listen({.address = place.host,
                                           .port = place.port,
                                           .handler = surroundings_.apis.mount("consul", {}, api_),
                                           .refuse = api::consul::plain_error});
    } catch (const net::CannotListen& error) {
      throw StartRefused(std::string(listen_key) + ": " + error.what());
    }
    surroundings_.inform("consul address=" + place.host + " consul_port=" + std::to_string(port_->http_port()));
  }

  const Surroundings& surroundings_;
  api::consul::ConsulApi api_;
  std::unique_ptr<net::PortPair> port_;
};

}  // namespace

PartKind part_kind() {
  return {
      .keys = keys,
      .is_configured = [](const config::Settings& settings) { return !settings.parts.get<Settings>().listen.empty(); },
      .make = [](const Surroundings& surroundings) -> std::unique_ptr<Part> {
        return std::make_unique<ConsulPart>(surroundings);
      },
      .flags = {{"--consul-listen", listen_key, "HOST:PORT", "Serve Consul's discovery API"}},
      .clients = "Consul",
      .listen_key = listen_key};
}

}  // namespace muster::parts::consul
