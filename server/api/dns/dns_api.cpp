#include "server/api/dns/dns_api.hpp"

#include <algorithm>
#include <utility>

namespace muster::api::dns {

DnsApi::DnsApi(Registry& registry, Background& background, std::size_t slot, Settings settings)
    : settings_(std::move(settings)),
      cache_(registry, background),
      zone_("muster", registry, cache_, slot, settings_),
      tagged_zone_(settings_.consul_domain, registry, cache_, slot, settings_, /*has_tags=*/true) {}

void DnsApi::reconfigure(Settings settings) {
  settings_ = std::move(settings);
  zone_.reconfigure();
  tagged_zone_.reconfigure();
}

bool DnsApi::allows(const model::IpAddress& client) const {
  return std::ranges::any_of(settings_.allow, [&](const model::IpNetwork& one) { return one.contains(client); });
}

std::size_t DnsApi::respond(std::string_view message, const model::IpAddress& client, Transport transport,
                            std::span<char> out, bool has_waited) {
  if (!wire::read_query(message, query_)) return 0;
  const bool allowed = allows(client);
  std::size_t bytes_max =
      transport == Transport::udp ? std::min(query_.udp_bytes, settings_.udp_bytes) : wire::tcp_bytes_max;
  // The address may be forged. Then its owner gets no more than the forger has sent.
  if (!allowed) bytes_max = std::min(bytes_max, message.size());
  wire::ResponseWriter writer(query_, out.first(bytes_max));
  const Outcome outcome = allowed ? answer(client, writer, has_waited)
                                  : Outcome{wire::Code::refused, wire::Reason{wire::Reason::prohibited, "dns.allow"}};
  when_ready_ = outcome.when_ready;
  if (when_ready_) return later;
  ++counts_.responses[static_cast<std::size_t>(outcome.code)];
  counts_.truncated += writer.truncated() ? 1 : 0;
  return writer.finish(outcome.code, outcome.reason);
}

Outcome DnsApi::answer(const model::IpAddress& client, wire::ResponseWriter& out, bool has_waited) {
  if (query_.problem != wire::Code::no_error) return {query_.problem};
  if (zone_.contains(query_.name)) return zone_.answer(query_, client, out, has_waited);
  if (!settings_.datacenter.empty() && tagged_zone_.contains(query_.name))
    return tagged_zone_.answer(query_, client, out, has_waited);
  return {wire::Code::refused, wire::Reason{wire::Reason::not_authoritative, "muster is no resolver"}};
}

}  // namespace muster::api::dns
