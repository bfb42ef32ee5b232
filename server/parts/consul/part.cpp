#include "server/parts/consul/part.hpp"

#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "config/key_table.hpp"
#include "proto/dns/records.hpp"
#include "proto/model/ascii.hpp"
#include "proto/model/peer_address.hpp"
#include "server/api/consul/consul_api.hpp"
#include "server/net/checks/checker.hpp"
#include "server/parts/interface/host_address.hpp"

namespace muster::parts::consul {
namespace {

struct Settings {
  std::string listen;
  std::string datacenter = "dc1";
  std::string domain = "consul";
  std::string advertise_address;
  bool shared_agent = false;
  bool alias_odd_names = true;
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

/// Consul's files often have the final dot. The longest domain leaves room for the name of an IPv6 address before it.
const char* refuse_domain(std::string_view text) {
  if (text.ends_with('.')) text.remove_suffix(1);
  const std::string name = model::to_lower(text);
  if (name == "muster" || name.ends_with(".muster")) return "must lie outside the zone muster, which has other names";
  return muster::dns::is_host_name(name)
             ? nullptr
             : "must be a domain such as \"consul\" or \"sd.example.com\", with 1 to 63 letters, digits, - or _ "
               "in each part";
}

const char* refuse_advertise_address(std::string_view text) {
  const auto address = model::parse_ip_address(text);
  return text.empty() || (address && !model::is_unspecified(*address)) ? nullptr : "must be an IP address of this host";
}

using config::cluster_wide, config::key, config::Reload;

/// Keeps one spelling of the domain, so that nodes with the same zone have equal settings.
constexpr config::Key domain_key() {
  config::Key domain = key<&Settings::domain>("consul.domain", Reload::no, {1, 128}, refuse_domain);
  domain.write = [](config::Settings& settings, const config::Value& value) {
    std::string name = model::to_lower(std::get<std::string>(value));
    if (name.ends_with('.')) name.pop_back();
    key<&Settings::domain>({}, Reload::no, {}).write(settings, name);
  };
  return domain;
}

constexpr config::Key keys[] = {
    key<&Settings::listen>(listen_key, Reload::no, {0, 300}, refuse_listen),
    cluster_wide(key<&Settings::datacenter>("consul.datacenter", Reload::no, {1, 63}, refuse_datacenter)),
    cluster_wide(domain_key()),
    key<&Settings::advertise_address>("consul.advertise_address", Reload::no, {0, 64}, refuse_advertise_address),
    cluster_wide(key<&Settings::shared_agent>("consul.shared_agent", Reload::yes, {})),
    cluster_wide(key<&Settings::alias_odd_names>("consul.alias_odd_names", Reload::no, {})),
};

/// Runs single TCP checks that belong to no instance. Call every member on the loop, which must outlive this object.
class PortTrials {
 public:
  using Done = std::function<void(const model::CheckResult&)>;
  /// Each needs a file descriptor. Further ones end at once as `untried`.
  static constexpr std::size_t running_max = 256;

  explicit PortTrials(boost::asio::io_context& loop) : loop_(loop) {}

  void run(const std::string& host, std::uint16_t port, const net::Checker::Networks& allow, Done done);

 private:
  boost::asio::io_context& loop_;
  std::map<std::uint64_t, Done> running_;
  std::uint64_t last_id_ = 0;
  std::optional<net::Checker> checker_;  ///< it has a thread, which most nodes never need
};

void PortTrials::run(const std::string& host, std::uint16_t port, const net::Checker::Networks& allow, Done done) {
  constexpr std::uint32_t timeout_ms = 1500;  // TCP repeats a lost SYN after a second
  if (running_.size() >= running_max || host.empty()) return done({});
  if (!checker_)
    checker_.emplace(loop_,
                     [this](const core::Checked& checked) { running_.extract(checked.id).mapped()(checked.result); });
  running_.emplace(++last_id_, std::move(done));
  core::CheckTarget target;
  target.check = {.kind = model::CheckKind::tcp, .host = host, .options = {.timeout_ms = timeout_ms}};
  target.port = port;
  checker_->run({{last_id_, std::move(target)}}, allow);
}

class ConsulPart final : public Part {
 public:
  explicit ConsulPart(const Surroundings& surroundings)
      : surroundings_(surroundings),
        api_(surroundings.registry, surroundings.background, surroundings.apis.access(), surroundings.apis.watch_hub(),
             surroundings.apis.new_slot(), [this](const std::string& host, std::uint16_t port, PortTrials::Done done) {
               trials_.run(host, port, allow_, std::move(done));
             }) {
    api_.on_configuration_request(surroundings.on_configuration_request);
  }

  void configure(const config::Settings& settings) override {
    const config::Endpoint& place = surroundings_.listen_addresses.at(listen_key);
    const auto& own = settings.parts.get<Settings>();
    if (!port_) {
      const auto given = model::parse_ip_address(own.advertise_address);
      const auto found = given ? std::optional(model::to_string(*given)) : host_address(settings, place.host);
      if (!found)
        surroundings_.warn(
            "cannot find an address of this host, so Consul's API names 127.0.0.1, which other hosts cannot call; set "
            "consul.advertise_address, or allow AF_NETLINK if the node runs in a sandbox");
      host_address_ = found.value_or("127.0.0.1");
      listen(place);
    }
    std::vector<model::IpNetwork> allow;
    for (const std::string& text : settings.checks.allow)
      if (const auto network = model::parse_ip_network(text)) allow.push_back(*network);
    allow_ = std::make_shared<const std::vector<model::IpNetwork>>(std::move(allow));
    const auto ip_of = [](std::string_view text) { return model::parse_ip_address(text).value_or(model::IpAddress{}); };
    const std::string& api_host = model::is_unspecified(ip_of(place.host)) ? host_address_ : place.host;
    api_.reconfigure({.datacenter = own.datacenter,
                      .address = model::host_in_url(api_host) + ":" + std::to_string(port_->http_port()),
                      .host_address = host_address_,
                      .shared_agent = own.shared_agent,
                      .alias_odd_names = own.alias_odd_names,
                      .may_check_loopback = model::may_check(ip_of("127.0.0.1"), *allow_),
                      .version = surroundings_.version,
                      .instance = settings.instance,
                      .body_bytes_max = settings.http.inflated_body_bytes,
                      .depth_max = settings.http.body_depth});
  }

  std::vector<Metric> metrics() const override {
    return {single_metric("muster_consul_unsupported_total", "Requests for parts of Consul's API that muster lacks.",
                          api_.unsupported())};
  }

 private:
  void listen(const config::Endpoint& place) {
    port_ = surroundings_.server.listen({.address = place.host,
                                         .port = place.port,
                                         .handler = surroundings_.apis.mount("consul", {}, api_),
                                         .refuse = api::consul::plain_error});
    surroundings_.inform("consul address=" + place.host + " consul_port=" + std::to_string(port_->http_port()) +
                         " host=" + host_address_);
  }

  const Surroundings& surroundings_;
  api::consul::ConsulApi api_;
  std::string host_address_;
  net::Checker::Networks allow_;
  PortTrials trials_{surroundings_.loop};
  std::unique_ptr<net::PortPair> port_;
};

}  // namespace

PartKind part_kind() {
  return {
      .keys = keys,
      .is_configured = [](const config::Settings& settings) { return !settings.parts.get<Settings>().listen.empty(); },
      .make = make_part<ConsulPart>,
      .flags = {{"--consul-listen", listen_key, "HOST:PORT", "Serve Consul's discovery API"}},
      .clients = "Consul",
      .listen_key = listen_key};
}

}  // namespace muster::parts::consul
