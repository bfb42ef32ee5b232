#include "server/app/settings/settings_map.hpp"

#include <boost/asio/ip/host_name.hpp>

#include "proto/model/ascii.hpp"
#include "proto/model/url_parts.hpp"
#include "server/api/http/browser_check.hpp"
#include "server/parts/parts.hpp"

namespace muster::app {

std::vector<model::IpNetwork> networks(const std::vector<std::string>& texts) {
  std::vector<model::IpNetwork> out;
  for (const std::string& text : texts)
    if (const auto network = model::parse_ip_network(text)) out.push_back(*network);
  return out;
}

core::Settings core_settings(const config::Settings& settings, model::Origin origin) {
  core::Settings out;
  out.origin = origin;
  out.lease.defaults = settings.lease.defaults;
  out.lease.duration_max_s = settings.lease.duration_max_s;
  out.lease.doubled = settings.lease.doubled_leases;
  out.self_preservation.enabled = settings.self_preservation.enabled;
  out.self_preservation.instances_min = settings.self_preservation.instances_min;
  out.self_preservation.failing_min = settings.self_preservation.failing_min;
  out.self_preservation.failing_percent = settings.self_preservation.failing_percent;
  out.self_preservation.floor_percent = settings.self_preservation.floor_percent;
  out.self_preservation.preserve_max_service = settings.self_preservation.preserve_max_service;
  out.self_preservation.preserve_max_infrastructure = settings.self_preservation.preserve_max_infrastructure;
  out.crash_detection.enabled = settings.crash_detection.enabled;
  out.crash_detection.allow = networks(settings.crash_detection.allow);
  out.crash_detection.silence = settings.crash_detection.silence;
  out.crash_detection.probes_per_second = settings.crash_detection.probes_per_second;
  out.checks.allow = networks(settings.checks.allow);
  out.checks.hide_succeeded = settings.checks.hide_succeeded;
  out.limits.checked_instances = settings.limits.checked_instances;
  out.limits.instances = settings.limits.instances;
  out.limits.services = settings.limits.services;
  out.limits.orphaned_overrides = settings.limits.orphaned_overrides;
  out.limits.tombstones = settings.limits.tombstones;
  out.limits.changes = settings.limits.changes;
  out.limits.metadata_override_entries = settings.limits.metadata_override_entries;
  out.limits.metadata_override_bytes = settings.limits.metadata_override_bytes;
  out.tombstone_retention = settings.retention.tombstone;
  out.change_retention = settings.retention.change;
  // When the node starts, it waits for its peers. Until the links provide their number, this is an estimate.
  out.peers = settings.cluster.peers.size() + (settings.cluster.peers_file.empty() ? 0 : 1);
  return out;
}

model::InstanceLimits widest_limits() {
  constexpr std::size_t widest = 16 << 20;
  return {widest, widest, widest, widest, widest, widest, widest};
}

net::Limits net_limits(const config::Settings& settings) {
  net::Limits out;
  out.connections = settings.http.connections;
  out.header_bytes = settings.http.header_bytes;
  out.headers = settings.http.headers;
  out.body_bytes = settings.http.body_bytes;
  out.request_bytes = settings.http.request_bytes;
  out.unsent_bytes = settings.http.unsent_bytes;
  out.header_timeout = settings.http.header_timeout;
  out.body_timeout = settings.http.body_timeout;
  out.idle_timeout = settings.http.idle_timeout;
  out.write_timeout = settings.http.write_timeout;
  out.stream_timeout = settings.http.stream_timeout;
  out.plain_beside_tls = settings.tls.allow_plain;
  for (const parts::PartKind& kind : parts::Parts::configured(settings))
    if (kind.adjust_limits) kind.adjust_limits(out);
  return out;
}

api::FilterSettings filter_settings(const config::Settings& settings) {
  api::FilterSettings out;
  out.trusted_proxies = networks(settings.http.trusted_proxies);
  for (const std::string& url : settings.http.public_urls) out.public_origins.push_back(api::origin_of_url(url));
  boost::system::error_code ignored;
  std::vector<std::string> own{settings.listen, settings.cluster.advertise_url, boost::asio::ip::host_name(ignored)};
  own.append_range(settings.http.public_urls);
  own.append_range(settings.cluster.peers);
  for (const std::string& url : own) {
    std::string name = model::to_lower(model::split_url(url).value_or(model::UrlParts()).host);
    if (name.ends_with('.')) name.pop_back();
    out.own_names.push_back(std::move(name));
  }
  return out;
}

api::eureka::Settings eureka_settings(const config::Settings& settings) {
  api::eureka::Settings out;
  out.instance = settings.instance;
  out.body_bytes_max = settings.http.inflated_body_bytes;
  out.depth_max = settings.http.body_depth;
  out.delta = settings.eureka.delta;
  out.short_deltas = settings.eureka.short_deltas;
  out.repair_period = settings.eureka.repair_period;
  out.repair_bytes_per_second = settings.eureka.repair_bytes_per_second;
  out.environment = settings.eureka.environment;
  out.own_id = settings.eureka.own_id;
  return out;
}

api::v1::Settings v1_settings(const config::Settings& settings) {
  api::v1::Settings out;
  out.instance = settings.instance;
  out.body_bytes_max = settings.http.inflated_body_bytes;
  out.depth_max = settings.http.body_depth;
  out.renew_batch_max = settings.v1.renew_batch;
  out.reason_bytes_max = settings.v1.reason_bytes;
  out.checks_allow = networks(settings.checks.allow);
  out.watch.watchers_max = settings.v1.watchers;
  out.watch.per_identity_max = settings.v1.watchers_per_identity;
  out.watch.services_max = settings.v1.watched_services;
  out.watch.names_max = settings.v1.watched_names;
  return out;
}

api::AccessSettings access_settings(const config::Settings& settings) {
  api::AccessSettings out;
  for (const std::string& role : settings.access.anonymous_roles) out.anonymous.add(role);
  out.require_certificate = settings.tls.require_client_certificate;
  out.failures_per_minute = settings.access.failures_per_minute;
  const config::RateLimits& rates = settings.rate_limits;
  out.per_second = {rates.heartbeats_per_second, rates.writes_per_second, rates.reads_per_second,
                    rates.full_reads_per_second};
  out.limit_without_tokens = rates.without_tokens;
  out.trusted_proxies = networks(settings.http.trusted_proxies);
  return out;
}

api::Apis::Settings api_settings(const config::Settings& settings) {
  api::Apis::Settings out{filter_settings(settings), eureka_settings(settings), v1_settings(settings)};
  for (const parts::PartKind& kind : parts::Parts::configured(settings))
    if (kind.adjust_apis) kind.adjust_apis(settings, out);
  return out;
}

}  // namespace muster::app
