#include "server/parts/dns/part.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "proto/model/ascii.hpp"
#include "server/api/dns/dns_api.hpp"
#include "server/net/dns/port.hpp"
#include "server/net/io/alarm.hpp"
#include "server/parts/dns/settings.hpp"
#include "server/parts/interface/all_keys.hpp"
#include "server/parts/interface/host_address.hpp"

namespace muster::parts::dns {
namespace {

using muster::dns::Code;

constexpr std::size_t tcp_connections_max = 1024;
/// nginx fails a request on SERVFAIL, and does not ask its next server. So queries wait for a node that restarts.
constexpr std::chrono::milliseconds wait_for_ready_max{1000}, ready_test_period{10};

constexpr std::pair<Code, const char*> code_names[] = {
    {Code::no_error, "NOERROR"},      {Code::format_error, "FORMERR"},   {Code::server_failure, "SERVFAIL"},
    {Code::no_such_name, "NXDOMAIN"}, {Code::not_implemented, "NOTIMP"}, {Code::refused, "REFUSED"},
    {Code::bad_version, "BADVERS"}};

/// By its name, since the daemon may be built without the part that has this setting.
void read_lower_case_setting(const config::Settings& settings, std::string_view name, std::string& out) {
  const config::Key* const found = config::find_key(name, all_keys());
  const std::string text = found ? std::get<std::string>(found->read(settings)) : "";
  if (!text.empty()) out = model::to_lower(text);
}

api::dns::Settings api_settings(const config::Settings& settings, const Surroundings& surroundings) {
  const auto& own = settings.parts.get<Settings>();
  api::dns::Settings out;
  for (const std::string& network : own.allow) out.allow.push_back(model::parse_ip_network(network).value());
  if (std::ranges::count(own.services, "*") == 0) {
    api::Roles& roles = out.services.emplace();
    for (const std::string& pattern : own.services) add_pattern(roles, pattern);
  }
  out.ttl_s = own.ttl_s;
  out.negative_ttl_s = own.negative_ttl_s;
  out.udp_bytes = own.udp_bytes;
  read_lower_case_setting(settings, "nacos.default_namespace", out.shared_namespace);
  read_lower_case_setting(settings, "nacos.default_group", out.shared_group);
  if (const auto consul = surroundings.listen_addresses.find("consul.listen");
      consul != surroundings.listen_addresses.end()) {
    const config::Endpoint& place = consul->second;
    read_lower_case_setting(settings, "consul.datacenter", out.datacenter);
    read_lower_case_setting(settings, "consul.domain", out.consul_domain);
    out.consul_port = place.port;
    const auto bound = model::parse_ip_address(place.host);
    std::string host =
        bound && !model::is_unspecified(*bound) ? place.host : host_address(settings, place.host).value_or("127.0.0.1");
    if (host != place.host) read_lower_case_setting(settings, "consul.advertise_address", host);
    out.consul_address = model::parse_ip_address(host);
  }
  return out;
}

class DnsPart final : public Part {
 public:
  explicit DnsPart(const Surroundings& surroundings)
      : surroundings_(surroundings), slot_(surroundings.apis.new_slot()), alarm_(surroundings.loop) {}

  void configure(const config::Settings& settings) override {
    if (api_) return api_->reconfigure(api_settings(settings, surroundings_));
    api_.emplace(surroundings_.registry, surroundings_.background, slot_, api_settings(settings, surroundings_));
    listen(settings.parts.get<Settings>());
  }
  std::vector<Metric> metrics() const override;

 private:
  void listen(const Settings& settings);
  void start_when_ready(net::Alarm::Clock::time_point at_latest);

  const Surroundings& surroundings_;
  const std::size_t slot_;
  std::optional<api::dns::DnsApi> api_;  ///< made with the first settings, which name its zones
  std::optional<net::dns::Port> port_;
  net::Alarm alarm_;
};

void DnsPart::listen(const Settings& settings) {
  const config::Endpoint& place = surroundings_.listen_addresses.at(listen_key);
  port_.emplace(surroundings_.loop, *api_, place.host, place.port,
                open_files_granted(tcp_connections_max, surroundings_.open_files_max));
  start_when_ready(net::Alarm::Clock::now() + wait_for_ready_max);
  surroundings_.inform("dns address=" + place.host + " dns_port=" + std::to_string(port_->number()));
  const auto address = model::parse_ip_address(place.host);
  if (address && !model::is_loopback(*address) && settings.allow == Settings().allow)
    surroundings_.warn("other machines can reach dns.listen, but get REFUSED: add their networks to dns.allow");
}

void DnsPart::start_when_ready(net::Alarm::Clock::time_point at_latest) {
  if (surroundings_.registry.ready() || net::Alarm::Clock::now() >= at_latest) return port_->start();
  alarm_.set(ready_test_period, [this, at_latest] { start_when_ready(at_latest); });
}

std::vector<Metric> DnsPart::metrics() const {
  const api::dns::Counts counts = api_ ? api_->counts() : api::dns::Counts();
  Metric responses{"muster_dns_responses_total", "Responses to DNS queries.", "code", {}};
  for (const auto& [code, name] : code_names)
    responses.series.emplace_back(name, static_cast<double>(counts.responses[static_cast<std::size_t>(code)]));
  return {
      std::move(responses),
      single_metric("muster_dns_truncated_total", "DNS responses without room for all instances.", counts.truncated),
      single_metric("muster_dns_connections", "Open TCP connections of DNS clients.",
                    port_ ? port_->connections() : 0)};
}

}  // namespace

PartKind part_kind() {
  return {
      .keys = keys,
      .is_configured = [](const config::Settings& settings) { return !settings.parts.get<Settings>().listen.empty(); },
      .make = make_part<DnsPart>,
      .flags = {{"--dns-listen", listen_key, "HOST:PORT", "Answer DNS queries for NAME.service.muster, by UDP and TCP"},
                {"--dns-allow", "dns.allow", "NETWORK", "Who may ask DNS, in place of loopback; repeat it for each"}},
      .listen_key = listen_key,
      .only_reads = true,
      .open_files = tcp_connections_max};
}

}  // namespace muster::parts::dns
