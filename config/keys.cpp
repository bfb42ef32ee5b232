#include "config/keys.hpp"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "config/endpoint.hpp"
#include "config/key_table.hpp"
#include "config/printable.hpp"
#include "proto/model/ascii.hpp"
#include "proto/model/ip_address.hpp"
#include "proto/model/peer_address.hpp"
#include "proto/model/url_parts.hpp"

namespace muster::config {
namespace {

const char* refuse_listen(std::string_view text) {
  if (parse_endpoint(text)) return nullptr;
  return "must be HOST:PORT, such as \"127.0.0.1:8761\", \"0.0.0.0:8761\" or \"[::1]:8761\"";
}

const char* refuse_level(std::string_view text) {
  for (const std::string_view level : {"trace", "debug", "info", "warn", "error"})
    if (text == level) return nullptr;
  return "must be one of trace, debug, info, warn, error";
}

const char* refuse_peer(std::string_view text) {
  const auto parsed = model::parse_peer_address(model::split_peer_addresses(text).front());
  if (std::holds_alternative<model::PeerAddress>(parsed)) return nullptr;
  return "must be a URL or HOST[:PORT], such as \"http://10.0.0.2:8761\"";
}

/// Returns the parts of an http:// or https:// URL with a valid host and without a user.
std::optional<model::UrlParts> http_url_in(std::string_view text) {
  const auto url = model::split_url(text);
  if (!url || !url->is_http() || !url->user_info.empty() ||
      !std::holds_alternative<model::PeerAddress>(model::parse_peer_address(url->authority)))
    return {};
  return *url;
}

/// Allows what all clients accept as the URL of a node.
const char* refuse_node_url(std::string_view text) {
  if (text.empty()) return nullptr;
  if (text.ends_with('/')) text.remove_suffix(1);
  const auto url = http_url_in(text);
  if (!url || !url->rest.empty() || text.find_first_of("%@") != std::string_view::npos)
    return "must be one URL without a path or a user, such as \"https://node-a.example.com:8761\"";
  if (url->host == "0.0.0.0" || url->host == "::") return "must have an address that clients can connect to";
  return nullptr;
}

const char* refuse_network(std::string_view text) {
  if (model::parse_ip_network(text)) return nullptr;
  return "must be an IP address or a network, such as \"10.0.0.5\", \"10.0.0.0/8\" or \"2001:db8::/32\"";
}

const char* refuse_url(std::string_view text) {
  if (http_url_in(text)) return nullptr;
  return "must be a URL, such as \"https://registry.example.com\"";
}

const char* refuse_cluster(std::string_view text) {
  if (text.empty()) return "must not be empty";
  return refuse_control(text);
}

const char* refuse_secret(std::string_view text) {
  constexpr std::size_t shortest = 16;
  if (!text.empty() && text.size() < shortest) return "must have at least 16 bytes: shorter ones can be guessed";
  return refuse_control(text);
}

using S = Settings;
constexpr auto yes = Reload::yes;
constexpr auto no = Reload::no;
constexpr std::int64_t mebibyte = 1 << 20;
constexpr std::int64_t hour_ms = 3'600'000;
constexpr std::int64_t day_s = 86'400;

constexpr Key table[] = {
    key<&S::listen>("listen", no, {0, 300}, refuse_listen),
    key<&S::data_dir>("data_dir", no, {0, path_bytes}, refuse_control),
    key<&S::in_memory>("in_memory", no, {}),
    key<&S::insecure>("insecure", no, {}),

    key<&S::cluster, &Cluster::peers>("cluster.peers", yes, {0, 64}, refuse_peer, Shown::addresses),
    key<&S::cluster, &Cluster::peers_file>("cluster.peers_file", no, {0, path_bytes}, refuse_control),
    key<&S::cluster, &Cluster::id>("cluster.id", no, {1, 255}, refuse_cluster),
    key<&S::cluster, &Cluster::secret>("cluster.secret", no, {0, 1024}, refuse_secret, Shown::no),
    key<&S::cluster, &Cluster::secret_file>("cluster.secret_file", no, {0, path_bytes}, refuse_control),
    key<&S::cluster, &Cluster::accepted_secret>("cluster.accepted_secret", yes, {0, 1024}, refuse_secret, Shown::no),
    key<&S::cluster, &Cluster::accepted_secret_file>("cluster.accepted_secret_file", yes, {0, path_bytes},
                                                     refuse_control),
    cluster_wide(key<&S::cluster, &Cluster::allow>("cluster.allow", yes, {0, 64}, refuse_network)),
    key<&S::cluster, &Cluster::advertise_url>("cluster.advertise_url", no, {0, 300}, refuse_node_url),
    key<&S::cluster, &Cluster::wait_for_data>("cluster.wait_for_data", yes, {}),

    key<&S::tls, &Tls::certificate_file>("tls.certificate_file", no, {0, path_bytes}, refuse_control),
    key<&S::tls, &Tls::key_file>("tls.key_file", no, {0, path_bytes}, refuse_control),
    key<&S::tls, &Tls::client_ca_file>("tls.client_ca_file", no, {0, path_bytes}, refuse_control),
    cluster_wide(key<&S::tls, &Tls::require_client_certificate>("tls.require_client_certificate", yes, {})),
    key<&S::tls, &Tls::allow_plain>("tls.allow_plain", yes, {}),

    key<&S::access, &Access::tokens_file>("access.tokens_file", no, {0, path_bytes}, refuse_control),
    cluster_wide(key<&S::access, &Access::anonymous_roles>("access.anonymous_roles", yes, {0, 64})),
    key<&S::access, &Access::failures_per_minute>("access.failures_per_minute", yes, {1, million}),

    key<&S::rate_limits, &RateLimits::heartbeats_per_second>("rate_limits.heartbeats_per_second", yes, {0, million}),
    key<&S::rate_limits, &RateLimits::writes_per_second>("rate_limits.writes_per_second", yes, {0, million}),
    key<&S::rate_limits, &RateLimits::reads_per_second>("rate_limits.reads_per_second", yes, {0, million}),
    key<&S::rate_limits, &RateLimits::full_reads_per_second>("rate_limits.full_reads_per_second", yes, {0, million}),
    key<&S::rate_limits, &RateLimits::without_tokens>("rate_limits.without_tokens", yes, {}),

    key<&S::audit, &Audit::file>("audit.file", no, {0, path_bytes}, refuse_control),

    key<&S::snapshot, &Snapshot::period>("snapshot.period_ms", no, {100, hour_ms}),

    key<&S::log, &Log::level>("log.level", yes, {0, 8}, refuse_level),

    key<&S::shutdown, &Shutdown::drain_deadline>("shutdown.drain_deadline_ms", yes, {0, hour_ms}),

    cluster_wide(key<&S::lease, &Lease::defaults, &model::LeaseTerms::interval_s>("lease.interval_s", yes, {1, day_s})),
    cluster_wide(key<&S::lease, &Lease::defaults, &model::LeaseTerms::duration_s>("lease.duration_s", yes, {2, day_s})),
    cluster_wide(key<&S::lease, &Lease::duration_max_s>("lease.duration_max_s", yes, {1, 31 * day_s})),
    cluster_wide(key<&S::lease, &Lease::doubled_leases>("lease.doubled_leases", yes, {})),

    cluster_wide(key<&S::self_preservation, &SelfPreservation::enabled>("self_preservation.enabled", yes, {})),
    cluster_wide(key<&S::self_preservation, &SelfPreservation::instances_min>("self_preservation.instances_min", yes,
                                                                              {2, million})),
    cluster_wide(
        key<&S::self_preservation, &SelfPreservation::failing_min>("self_preservation.failing_min", yes, {1, million})),
    cluster_wide(key<&S::self_preservation, &SelfPreservation::failing_percent>("self_preservation.failing_percent",
                                                                                yes, {1, 100})),
    cluster_wide(
        key<&S::self_preservation, &SelfPreservation::floor_percent>("self_preservation.floor_percent", yes, {0, 100})),
    cluster_wide(key<&S::self_preservation, &SelfPreservation::preserve_max_service>(
        "self_preservation.preserve_max_service_s", yes, {1, day_s})),
    cluster_wide(key<&S::self_preservation, &SelfPreservation::preserve_max_infrastructure>(
        "self_preservation.preserve_max_infrastructure_s", yes, {1, day_s})),

    cluster_wide(key<&S::crash_detection, &CrashDetection::enabled>("crash_detection.enabled", yes, {})),
    cluster_wide(
        key<&S::crash_detection, &CrashDetection::allow>("crash_detection.allow", yes, {0, 64}, refuse_network)),
    key<&S::crash_detection, &CrashDetection::probes_per_second>("crash_detection.probes_per_second", yes, {1, 10'000}),
    cluster_wide(key<&S::crash_detection, &CrashDetection::silence>("crash_detection.silence_ms", yes, {0, 600'000})),

    cluster_wide(key<&S::checks, &Checks::allow>("checks.allow", yes, {0, 64}, refuse_network)),
    key<&S::checks, &Checks::hide_succeeded>("checks.hide_succeeded", yes, {}),
    // Nodes compare whether it is set.
    key<&S::checks, &Checks::ca_file>("checks.ca_file", no, {0, path_bytes}, refuse_control),
    key<&S::checks, &Checks::certificate_file>("checks.certificate_file", no, {0, path_bytes}, refuse_control),
    key<&S::checks, &Checks::key_file>("checks.key_file", no, {0, path_bytes}, refuse_control),

    cluster_wide(key<&S::retention, &Retention::tombstone>("retention.tombstone_s", yes, {60, 7 * day_s})),
    key<&S::retention, &Retention::change>("retention.change_s", yes, {1, day_s}),

    cluster_wide(key<&S::limits, &Limits::instances>("limits.instances", yes, {1, 10 * million})),
    cluster_wide(key<&S::limits, &Limits::services>("limits.services", yes, {1, 10 * million})),
    key<&S::limits, &Limits::checked_instances>("limits.checked_instances", yes, {0, 100'000}),
    cluster_wide(key<&S::limits, &Limits::orphaned_overrides>("limits.orphaned_overrides", yes, {0, 10 * million})),
    key<&S::limits, &Limits::tombstones>("limits.tombstones", yes, {1, 10 * million}),
    key<&S::limits, &Limits::changes>("limits.changes", yes, {1, 10 * million}),
    key<&S::limits, &Limits::events>("limits.events", yes, {0, 100'000}),
    key<&S::limits, &Limits::event_file_bytes>("limits.event_file_bytes", no, {0, 256 * mebibyte}),
    cluster_wide(
        key<&S::limits, &Limits::metadata_override_entries>("limits.metadata_override_entries", yes, {0, 10'000})),
    cluster_wide(
        key<&S::limits, &Limits::metadata_override_bytes>("limits.metadata_override_bytes", yes, {0, 16 * mebibyte})),

    key<&S::memory, &Memory::limit_bytes>("memory.limit_bytes", yes, {0, million* mebibyte}),
    key<&S::memory, &Memory::registry_percent>("memory.registry_percent", yes, {1, 80}),
    key<&S::memory, &Memory::refuse_growth>("memory.refuse_growth", yes, {}),

    cluster_wide(
        key<&S::instance, &model::InstanceLimits::service_name_bytes>("instance.service_name_bytes", yes, {1, 4096})),
    cluster_wide(
        key<&S::instance, &model::InstanceLimits::instance_id_bytes>("instance.instance_id_bytes", yes, {1, 4096})),
    cluster_wide(key<&S::instance, &model::InstanceLimits::field_bytes>("instance.field_bytes", yes, {16, 65'536})),
    cluster_wide(
        key<&S::instance, &model::InstanceLimits::metadata_entries>("instance.metadata_entries", yes, {0, 10'000})),
    cluster_wide(
        key<&S::instance, &model::InstanceLimits::metadata_key_bytes>("instance.metadata_key_bytes", yes, {1, 4096})),
    cluster_wide(key<&S::instance, &model::InstanceLimits::metadata_value_bytes>("instance.metadata_value_bytes", yes,
                                                                                 {0, mebibyte})),
    cluster_wide(
        key<&S::instance, &model::InstanceLimits::metadata_bytes>("instance.metadata_bytes", yes, {0, 16 * mebibyte})),

    key<&S::http, &Http::connections>("http.connections", yes, {1, million}),
    key<&S::http, &Http::headers>("http.headers", yes, {8, 1000}),
    key<&S::http, &Http::header_bytes>("http.header_bytes", yes, {1024, mebibyte}),
    key<&S::http, &Http::body_bytes>("http.body_bytes", yes, {1024, 1024 * mebibyte}),
    key<&S::http, &Http::inflated_body_bytes>("http.inflated_body_bytes", yes, {1024, 1024 * mebibyte}),
    key<&S::http, &Http::request_bytes>("http.request_bytes", yes, {mebibyte, million* mebibyte}),
    key<&S::http, &Http::body_depth>("http.body_depth", yes, {4, 1000}),
    key<&S::http, &Http::unsent_bytes>("http.unsent_bytes", yes, {mebibyte, million* mebibyte}),
    key<&S::http, &Http::long_responses>("http.long_responses", yes, {1, million}),
    key<&S::http, &Http::header_timeout>("http.header_timeout_ms", yes, {100, hour_ms}),
    key<&S::http, &Http::body_timeout>("http.body_timeout_ms", yes, {100, hour_ms}),
    key<&S::http, &Http::idle_timeout>("http.idle_timeout_ms", yes, {100, 24 * hour_ms}),
    key<&S::http, &Http::write_timeout>("http.write_timeout_ms", yes, {100, hour_ms}),
    key<&S::http, &Http::stream_timeout>("http.stream_timeout_ms", yes, {100, hour_ms}),
    key<&S::http, &Http::trusted_proxies>("http.trusted_proxies", yes, {0, 64}, refuse_network),
    key<&S::http, &Http::public_urls>("http.public_urls", yes, {0, 64}, refuse_url),

    key<&S::eureka, &Eureka::delta>("eureka.delta", yes, {}),
    key<&S::eureka, &Eureka::short_deltas>("eureka.short_deltas", yes, {}),
    key<&S::eureka, &Eureka::repair_period>("eureka.repair_period_s", yes, {0, day_s}),
    key<&S::eureka, &Eureka::repair_bytes_per_second>("eureka.repair_bytes_per_second", yes, {1000, 10'000 * million}),
    key<&S::eureka, &Eureka::environment>("eureka.environment", yes, {0, 255}, refuse_control),
    key<&S::eureka, &Eureka::own_id>("eureka.own_id", yes, {0, 512}, refuse_control),

    key<&S::v1, &Native::renew_batch>("v1.renew_batch", yes, {1, million}),
    key<&S::v1, &Native::reason_bytes>("v1.reason_bytes", yes, {1, 65'536}),
    key<&S::v1, &Native::watchers>("v1.watchers", yes, {0, million}),
    key<&S::v1, &Native::watchers_per_identity>("v1.watchers_per_identity", yes, {1, million}),
    key<&S::v1, &Native::watched_services>("v1.watched_services", yes, {1, 10'000}),
    key<&S::v1, &Native::watched_names>("v1.watched_names", yes, {1, 10'000'000}),

    key<&S::metrics, &Metrics::services>("metrics.services", yes, {0, 100'000}),
};

struct RangeText {
  const Key& key;
  std::string operator()(bool) const { return "true or false"; }
  std::string operator()(std::int64_t) const { return std::to_string(key.min) + " to " + std::to_string(key.max); }
  std::string operator()(const std::string&) const {
    return "a string of at most " + std::to_string(key.max) + " bytes";
  }
  std::string operator()(const Texts&) const { return "a list of at most " + std::to_string(key.max) + " strings"; }
};

std::optional<std::string> refuse_text(const Key& key, std::string_view text) {
  if (key.refuse == nullptr) return std::nullopt;
  const char* rule = key.refuse(text);
  return rule == nullptr ? std::nullopt : std::optional<std::string>(rule);
}

}  // namespace

const char* refuse_control(std::string_view text) {
  for (const char c : text)
    if (static_cast<unsigned char>(c) < 0x20 || c == 0x7f) return "must not contain control characters";
  return nullptr;
}

Keys general_keys() {
  return table;
}

std::vector<Key> with_general_keys(Keys of_parts) {
  std::vector<Key> out(std::begin(table), std::end(table));
  const auto last =
      std::find_if(out.rbegin(), out.rend(), [](const Key& one) { return one.name.starts_with("eureka."); });
  out.insert(last.base(), of_parts.begin(), of_parts.end());
  return out;
}

const Key* find_key(std::string_view name, Keys keys) {
  for (const Key& key : keys)
    if (key.name == name) return &key;
  return nullptr;
}

std::string environment_name(const Key& key) {
  std::string name = "MUSTER_";
  for (const char c : key.name) name += c == '.' ? '_' : model::upper(c);
  return name;
}

Value default_value(const Key& key) {
  return key.read(Settings{});
}

Value shown(const Key& key, const Value& value) {
  const auto* text = std::get_if<std::string>(&value);
  if (key.shown == Shown::no && !(text && text->empty())) return std::string("(set)");
  // A peer, or a value that is refused, may be an address without a scheme, or have a blank in its password.
  const auto hide = key.shown == Shown::addresses || key.shown == Shown::urls_with_passwords || refusal(key, value)
                        ? without_password
                        : without_passwords;
  if (text) return hide(*text);
  Value out = value;
  if (auto* const texts = std::get_if<Texts>(&out))
    for (std::string& entry : *texts) entry = hide(entry);
  return out;
}

std::string range_text(const Key& key) {
  return std::visit(RangeText{key}, default_value(key));
}

std::optional<std::string> refusal(const Key& key, const Value& value) {
  const Value expected = default_value(key);
  if (expected.index() != value.index()) return "must be " + std::string(type_name(expected));
  if (const auto* number = std::get_if<std::int64_t>(&value)) {
    if (*number < key.min || *number > key.max) return "must be " + range_text(key);
  } else if (const auto* text = std::get_if<std::string>(&value)) {
    if (auto rule = refuse_text(key, *text)) return rule;
    if (text->size() > static_cast<std::size_t>(key.max)) return "must be " + range_text(key);
  } else if (const auto* texts = std::get_if<Texts>(&value)) {
    if (texts->size() > static_cast<std::size_t>(key.max)) return "must be " + range_text(key);
    for (const std::string& entry : *texts)
      if (auto rule = refuse_text(key, entry)) return "entry " + config::quoted(without_password(entry)) + " " + *rule;
  }
  return std::nullopt;
}

}  // namespace muster::config
