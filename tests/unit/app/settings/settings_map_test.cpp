// Goal: the parts of the program have the same defaults as the configuration, and every key has an effect. Method:
// compare the defaults, then change each key.
#include <catch2/catch.hpp>

#include "server/app/settings/settings_map.hpp"
#include "server/parts/interface/all_keys.hpp"
#include "server/parts/nacos/part.hpp"

using namespace muster;

TEST_CASE("the core's defaults are those of the configuration") {
  const core::Settings mapped = app::core_settings({}, {});
  const core::Settings own;
  CHECK(mapped.lease.defaults == own.lease.defaults);
  CHECK(mapped.lease.duration_max_s == own.lease.duration_max_s);
  CHECK(mapped.lease.doubled == own.lease.doubled);
  CHECK(mapped.self_preservation.enabled == own.self_preservation.enabled);
  CHECK(mapped.self_preservation.instances_min == own.self_preservation.instances_min);
  CHECK(mapped.self_preservation.failing_min == own.self_preservation.failing_min);
  CHECK(mapped.self_preservation.failing_percent == own.self_preservation.failing_percent);
  CHECK(mapped.self_preservation.preserve_max_service == own.self_preservation.preserve_max_service);
  CHECK(mapped.self_preservation.preserve_max_infrastructure == own.self_preservation.preserve_max_infrastructure);
  CHECK(mapped.crash_detection.enabled == own.crash_detection.enabled);
  CHECK(mapped.crash_detection.allow.empty());
  CHECK(mapped.crash_detection.silence == own.crash_detection.silence);
  CHECK(mapped.crash_detection.probes_per_second == own.crash_detection.probes_per_second);
  CHECK(mapped.limits.instances == own.limits.instances);
  CHECK(mapped.limits.services == own.limits.services);
  CHECK(mapped.limits.orphaned_overrides == own.limits.orphaned_overrides);
  CHECK(mapped.limits.tombstones == own.limits.tombstones);
  CHECK(mapped.limits.changes == own.limits.changes);
  CHECK(mapped.limits.metadata_override_entries == own.limits.metadata_override_entries);
  CHECK(mapped.limits.metadata_override_bytes == own.limits.metadata_override_bytes);
  CHECK(mapped.tombstone_retention == own.tombstone_retention);
  CHECK(mapped.change_retention == own.change_retention);
}

TEST_CASE("the listener's and the APIs' defaults are those of the configuration") {
  const net::Limits net = app::net_limits({});
  CHECK(net.connections == net::Limits{}.connections);
  CHECK(net.header_bytes == net::Limits{}.header_bytes);
  CHECK(net.headers == net::Limits{}.headers);
  CHECK(net.body_bytes == net::Limits{}.body_bytes);
  CHECK(net.header_timeout == net::Limits{}.header_timeout);
  CHECK(net.body_timeout == net::Limits{}.body_timeout);
  CHECK(net.idle_timeout == net::Limits{}.idle_timeout);
  CHECK(net.write_timeout == net::Limits{}.write_timeout);
  CHECK(net.stream_timeout == net::Limits{}.stream_timeout);
  CHECK(net.unsent_bytes == net::Limits{}.unsent_bytes);
  CHECK(net.request_bytes == net::Limits{}.request_bytes);

  const api::eureka::Settings eureka = app::eureka_settings({});
  CHECK(eureka.body_bytes_max == api::eureka::Settings{}.body_bytes_max);
  CHECK(eureka.depth_max == api::eureka::Settings{}.depth_max);
  CHECK(eureka.delta == api::eureka::Settings{}.delta);
  CHECK(eureka.short_deltas == api::eureka::Settings{}.short_deltas);
  CHECK(eureka.repair_period == api::eureka::Settings{}.repair_period);
  CHECK(eureka.repair_bytes_per_second == api::eureka::Settings{}.repair_bytes_per_second);
  CHECK(eureka.environment == api::eureka::Settings{}.environment);
  CHECK(eureka.own_id == api::eureka::Settings{}.own_id);

  const api::v1::Settings v1 = app::v1_settings({});
  CHECK(v1.body_bytes_max == api::v1::Settings{}.body_bytes_max);
  CHECK(v1.depth_max == api::v1::Settings{}.depth_max);
  CHECK(v1.renew_batch_max == api::v1::Settings{}.renew_batch_max);
  CHECK(v1.reason_bytes_max == api::v1::Settings{}.reason_bytes_max);
  CHECK(v1.watch.watchers_max == api::v1::Settings{}.watch.watchers_max);
  CHECK(v1.watch.per_identity_max == api::v1::Settings{}.watch.per_identity_max);
  CHECK(v1.watch.services_max == api::v1::Settings{}.watch.services_max);
}

TEST_CASE("the Nacos API's defaults are those of the configuration") {
  const api::nacos::Settings mapped = parts::nacos::api_settings({}), own;
  CHECK(mapped.shared.namespace_id == own.shared.namespace_id);
  CHECK(mapped.shared.group == own.shared.group);
  CHECK(mapped.connection_instances_max == own.connection_instances_max);
  CHECK(mapped.connection_subscriptions_max == own.connection_subscriptions_max);
  CHECK(mapped.subscriptions_max == own.subscriptions_max);
}

/// `app` or one of its parts reads these keys itself. They do not change the settings of any other part.
static bool acts_itself(std::string_view name) {
  for (const char* own : {"listen",
                          "data_dir",
                          "in_memory",
                          "insecure",
                          "cluster.peers",
                          "cluster.peers_file",
                          "cluster.id",
                          "cluster.secret",
                          "cluster.secret_file",
                          "snapshot.period_ms",
                          "log.level",
                          "shutdown.drain_deadline_ms",
                          "metrics.services",
                          "http.long_responses",
                          "limits.events",
                          "limits.event_file_bytes",
                          "tls.certificate_file",
                          "tls.key_file",
                          "tls.client_ca_file",
                          "access.tokens_file",
                          "audit.file",
                          "checks.ca_file",
                          "checks.certificate_file",
                          "checks.key_file",
                          "cluster.allow",
                          "cluster.advertise_url",
                          "cluster.wait_for_data",
                          "nacos.listen",
                          "eureka.peer_ca_file",
                          "eureka.peer_backlog"})
    if (name == own) return true;
  return name.starts_with("cluster.accepted_secret") || name.starts_with("dns.") || name.starts_with("prometheus.") ||
         name.starts_with("consul.") || name.starts_with("memory.");
}

TEST_CASE("every key changes the settings of a part of the program") {
  const auto fingerprint = [](const config::Settings& settings) {
    const core::Settings core = app::core_settings(settings, {});
    const net::Limits net = app::net_limits(settings);
    const api::eureka::Settings eureka = app::api_settings(settings).eureka;
    const api::v1::Settings v1 = app::v1_settings(settings);
    const api::FilterSettings filter = app::filter_settings(settings);
    const api::nacos::Settings nacos = parts::nacos::api_settings(settings);
    std::string out = eureka.environment + "|" + eureka.own_id + "|" + nacos.shared.namespace_id + nacos.shared.group;
    const auto add = [&](auto number) { out += "|" + std::to_string(number); };
    const api::AccessSettings access = app::access_settings(settings);
    add(access.anonymous.allow(api::Role::read)), add(access.require_certificate), add(access.failures_per_minute);
    add(access.limit_without_tokens), add(net.plain_beside_tls);
    for (const unsigned rate : access.per_second) add(rate);
    add(core.lease.defaults.interval_s), add(core.lease.defaults.duration_s), add(core.lease.duration_max_s);
    add(core.lease.doubled), add(core.self_preservation.enabled), add(core.self_preservation.instances_min);
    add(core.self_preservation.failing_min), add(core.self_preservation.failing_percent);
    add(core.self_preservation.preserve_max_service.count());
    add(core.self_preservation.preserve_max_infrastructure.count());
    add(core.crash_detection.enabled), add(core.crash_detection.allow.size());
    add(core.crash_detection.silence.count());
    add(core.crash_detection.probes_per_second), add(core.self_preservation.floor_percent);
    add(core.checks.allow.size()), add(core.checks.hide_succeeded), add(core.limits.checked_instances);
    add(core.limits.instances), add(core.limits.services), add(core.limits.orphaned_overrides);
    add(core.limits.tombstones), add(core.limits.changes), add(core.limits.metadata_override_entries);
    add(core.limits.metadata_override_bytes), add(core.tombstone_retention.count()), add(core.change_retention.count());
    for (const model::InstanceLimits& instance : {eureka.instance, v1.instance, nacos.instance}) {
      add(instance.service_name_bytes), add(instance.instance_id_bytes), add(instance.field_bytes);
      add(instance.metadata_entries), add(instance.metadata_key_bytes), add(instance.metadata_value_bytes);
      add(instance.metadata_bytes);
    }
    add(filter.trusted_proxies.size()), add(filter.public_origins.size());
    add(net.connections), add(net.header_bytes), add(net.headers), add(net.body_bytes);
    add(net.request_bytes), add(net.unsent_bytes), add(net.header_timeout.count()), add(net.body_timeout.count());
    add(net.idle_timeout.count()), add(net.write_timeout.count());
    add(eureka.body_bytes_max), add(eureka.depth_max), add(eureka.delta), add(eureka.native_interval_s);
    add(eureka.short_deltas);
    add(eureka.repair_period.count());
    add(eureka.repair_bytes_per_second);
    config::Settings bridged = settings;
    config::find_key("eureka.peers", parts::all_keys())->write(bridged, config::Texts{"http://10.0.0.1/"});
    add(app::api_settings(bridged).eureka.native_interval_s);
    add(v1.body_bytes_max), add(v1.depth_max), add(v1.renew_batch_max), add(v1.reason_bytes_max);
    add(v1.watch.per_identity_max), add(v1.watch.names_max);
    add(v1.watch.watchers_max), add(v1.watch.services_max), add(net.stream_timeout.count());
    add(nacos.connection_instances_max), add(nacos.connection_subscriptions_max), add(nacos.subscriptions_max);
    return out;
  };
  const std::string defaults = fingerprint({});
  for (const config::Key& key : parts::all_keys()) {
    if (acts_itself(key.name)) continue;
    INFO(key.name);
    config::Settings settings;
    config::Value other = key.read(settings);
    if (auto* flag = std::get_if<bool>(&other)) *flag = !*flag;
    if (auto* number = std::get_if<std::int64_t>(&other)) *number += 1;
    if (auto* text = std::get_if<std::string>(&other)) *text += "x";
    if (auto* texts = std::get_if<config::Texts>(&other))
      texts->push_back(key.name.ends_with("roles") ? "read" : "10.0.0.1");
    key.write(settings, other);
    CHECK(fingerprint(settings) != defaults);
  }
}
