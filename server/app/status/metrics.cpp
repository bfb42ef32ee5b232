#include "server/app/status/metrics.hpp"

#include <algorithm>
#include <initializer_list>
#include <tuple>

#include <prometheus/metric_family.h>
#include <prometheus/text_serializer.h>

#include "proto/model/sorting.hpp"
#include "server/app/process/version.hpp"

namespace muster::app {
namespace {

using prometheus::ClientMetric;
using prometheus::MetricFamily;
using prometheus::MetricType;

using Label = std::pair<std::string_view, std::string_view>;

/// The label of the series that all small services share. If a service has the name "other", it is counted there too.
constexpr std::string_view other_services = "other";

class Families {
 public:
  void begin(const char* name, const char* help, MetricType type) {
    families_.push_back(MetricFamily{name, help, type, {}});
  }

  void add(std::initializer_list<Label> labels, double value) {
    ClientMetric metric;
    for (const auto& [name, text] : labels)
      metric.label.push_back(ClientMetric::Label{std::string(name), std::string(text)});
    if (families_.back().type == MetricType::Counter)
      metric.counter.value = value;
    else
      metric.gauge.value = value;
    families_.back().metric.push_back(std::move(metric));
  }

  template <class Number>
  void counter(const char* name, const char* help, Number value) {
    begin(name, help, MetricType::Counter);
    add({}, static_cast<double>(value));
  }

  template <class Number>
  void gauge(const char* name, const char* help, Number value) {
    begin(name, help, MetricType::Gauge);
    add({}, static_cast<double>(value));
  }

  std::string text() const { return prometheus::TextSerializer().Serialize(families_); }

 private:
  std::vector<MetricFamily> families_;
};

constexpr auto up_index = static_cast<std::size_t>(model::Status::up);

/// The series of UP exists even if it is 0, so that an alert can compare it.
void add_statuses(Families& out, std::string_view service, const core::StatusCounts& counts) {
  for (std::size_t i = 0; i < counts.size(); ++i)
    if (counts[i] > 0 || i == up_index)
      out.add({{"service", service}, {"status", model::to_string(static_cast<model::Status>(i))}},
              static_cast<double>(counts[i]));
}

struct CountedService {
  std::string_view name;
  std::size_t size = 0;
  const core::StatusCounts* counts = nullptr;
  std::size_t age = 0;  ///< of a service without instances: how many others became empty after it
};

/// Moves the `shown` services that get their own series to the front. Up to half of the places go to services with no
/// instance UP, and the others to the largest.
void choose_services(std::vector<CountedService>& services, std::ptrdiff_t shown) {
  const auto larger = [](const CountedService& a, const CountedService& b) {
    return std::tie(b.size, a.age, a.name) < std::tie(a.size, b.age, b.name);
  };
  const auto begin = services.begin();
  const auto failed_end =
      std::partition(begin, services.end(), [](const auto& one) { return (*one.counts)[up_index] == 0; });
  const auto reserved_end = begin + std::min(failed_end - begin, (shown + 1) / 2);
  std::partial_sort(begin, reserved_end, failed_end, larger);
  std::partial_sort(reserved_end, begin + shown, services.end(), larger);
}

/// Some services have their own series. The others share one, so that clients cannot create unlimited series.
void add_instances(Families& out, const MetricsSnapshot& now) {
  out.begin("muster_instances",
            "Registered instances by service and visible status; small services are summed up as \"other\".",
            MetricType::Gauge);
  static constexpr core::StatusCounts none{};
  std::vector<CountedService> services;
  core::StatusCounts rest{};
  for (const core::ServicesView::Group& group : now.services->groups) {
    for (const core::ServiceSummary& service : *group) {
      if (*service.name == other_services)
        rest = service.counts;
      else if (service.size > 0)
        services.push_back({*service.name, service.size, &service.counts, 0});
    }
  }
  for (std::size_t age = 0; age < now.empty_services.size(); ++age)
    if (now.empty_services[age] != other_services) services.push_back({now.empty_services[age], 0, &none, age});
  const std::size_t age_of_stopped = now.empty_services.size();  // they take no place from one that has failed
  for (std::size_t age = age_of_stopped; const std::string& name : now.stopped_services)
    if (name != other_services) services.push_back({name, 0, &none, age++});
  const std::size_t shown = std::min(now.services_max, services.size());
  choose_services(services, static_cast<std::ptrdiff_t>(shown));
  for (std::size_t i = 0; i < shown; ++i) add_statuses(out, services[i].name, *services[i].counts);
  for (std::size_t k = shown; k < services.size(); ++k)
    for (std::size_t i = 0; i < rest.size(); ++i) rest[i] += (*services[k].counts)[i];
  if (rest != none) add_statuses(out, other_services, rest);
  services.resize(shown);
  std::erase_if(services, [&](const CountedService& one) { return one.size > 0 || one.age < age_of_stopped; });
  if (!services.empty())
    out.begin("muster_service_stopped", "1 if its instances have deregistered, and no caller is seen.",
              MetricType::Gauge);
  for (const CountedService& one : services) out.add({{"service", one.name}}, 1);
}

void add_registry(Families& out, const MetricsSnapshot& now) {
  add_instances(out, now);
  const auto mark_services = [&](const char* name, const char* help, const std::vector<std::string>& services) {
    if (!services.empty()) out.begin(name, help, MetricType::Gauge);
    for (std::size_t i = 0; i < std::min(services.size(), now.services_max); ++i)
      out.add({{"service", services[i]}}, 1);
  };
  mark_services("muster_service_only_preserved",
                "1 if the service has instances that are UP, but all of them are preserved.",
                now.only_preserved_services);
  mark_services("muster_service_failed_over", "1 if its own instances have failed, and a reserve gets the calls.",
                now.failed_over_services);
  mark_services("muster_service_on_reserve", "1 if a reserve gets calls for any other reason.",
                now.services_on_reserve);
  mark_services("muster_service_checks_time_out", "1 if the checks of most instances that are UP get no response.",
                now.troubled.checks_time_out);
  mark_services("muster_service_mostly_silent", "1 if timeouts hide more instances than are UP.",
                now.troubled.mostly_silent);
  mark_services("muster_service_address_taken",
                "1 if a newer instance may have taken the address and port of one of its instances.",
                now.troubled.address_taken);
  out.gauge("muster_services", "Services with registered instances.", now.gauges.services);
  out.gauge("muster_late_instances", "Instances whose renewal is late.", now.gauges.late);
  out.gauge("muster_preserved_instances", "Instances that have expired and that self-preservation keeps listed.",
            now.gauges.preserved);
  out.gauge("muster_preserved_down_instances",
            "Instances that this node shows as DOWN because their port is closed, or their host is silent.",
            now.gauges.presumed_dead);
  out.gauge("muster_tombstones", "Records of removed instances that are still kept.", now.gauges.tombstones);
  out.gauge("muster_orphaned_overrides", "Status and metadata overrides whose instance is not registered.",
            now.gauges.orphaned_overrides);
  out.gauge("muster_delta_changes", "Changes kept for Eureka's delta.", now.gauges.changes);
  out.counter("muster_registrations_total", "Registrations accepted, including unchanged ones.",
              now.counters.registrations);
  out.counter("muster_renewals_total", "Renewals of registered instances.", now.counters.renewals);
  out.counter("muster_unknown_renewals_total", "Renewals of instances that are not registered.",
              now.counters.renewals_unknown);
  out.counter("muster_cancels_total", "Instances deregistered by their owner.", now.counters.cancels);
  out.begin("muster_evictions_total", "Instances evicted by the registry, by cause.", MetricType::Counter);
  for (const core::Cause cause :
       {core::Cause::expired, core::Cause::preservation_expired, core::Cause::preservation_released})
    out.add({{"cause", core::to_string(cause)}}, static_cast<double>(now.changes[static_cast<std::size_t>(cause)]));
  out.counter("muster_unreachable_total",
              "Instances that this node found unreachable, because their process has ended.",
              now.counters.crashes.unreachable);
  out.counter("muster_probes_total", "Connections to instances, to find out whether they run.",
              now.counters.crashes.probes);
  out.counter("muster_pauses_total", "Times that this process was suspended; it then extends all leases.",
              now.counters.pauses);
}

void add_self_preservation(Families& out, const core::SelfPreservationView& view, const std::string& self) {
  out.gauge("muster_self_preservation_enabled", "1 if self-preservation is enabled.", view.enabled ? 1 : 0);
  out.begin("muster_preserved_scopes", "Scopes in which this node currently preserves instances, by kind.",
            MetricType::Gauge);
  for (const core::ScopeKind kind : core::scope_kinds) {
    const auto count = std::count_if(
        view.preservations.begin(), view.preservations.end(),
        [&](const core::Preservation& preservation) { return preservation.kind == kind && preservation.node == self; });
    out.add({{"kind", core::to_string(kind)}}, static_cast<double>(count));
  }
}

void add_eureka_readers(Families& out, const api::eureka::ReaderCounts& readers) {
  out.begin("muster_delta_repairs_total", "Times that a Eureka client was given the whole registry again, by reason.",
            MetricType::Counter);
  out.add({{"reason", "regular"}}, static_cast<double>(readers.regular_repairs));
  out.add({{"reason", "doubt"}}, static_cast<double>(readers.repairs_in_doubt));
  out.counter("muster_delta_repairs_postponed_total", "Fetches at which a repair was due, but had to wait.",
              readers.postponed_repairs);
  out.counter("muster_deltas_postponed_total", "Fetches that got an empty delta, because the node was overloaded.",
              readers.postponed_deltas);
  out.gauge("muster_delta_repair_period_seconds",
            "Time between the regular repairs of a Eureka client; longer than configured if their bytes are limited.",
            readers.repair_period.count());
}

void add_http(Families& out, const MetricsSnapshot& now) {
  constexpr std::string_view classes[] = {"", "1xx", "2xx", "3xx", "4xx", "5xx"};
  out.begin("muster_http_requests_total", "Responses sent, by API and status class.", MetricType::Counter);
  for (const auto& [api, counts] : now.apis)
    for (std::size_t digit = 2; digit < counts.size(); ++digit)
      out.add({{"api", api}, {"code", classes[digit]}}, static_cast<double>(counts[digit]));
  out.gauge("muster_http_connections", "Open connections.", now.net.open);
  out.counter("muster_http_connections_accepted_total", "Accepted connections, without refused ones.",
              now.net.accepted);
  out.counter("muster_http_connections_refused_total",
              "Connections refused because all others were busy or no file descriptor was free.", now.net.refused_full);
  out.counter("muster_http_connections_replaced_total",
              "Connections closed to make room for new ones, the longest quiet first; see http.connections.",
              now.net.replaced);
  out.counter("muster_http_accept_errors_total",
              "Failures to accept connections, for example for lack of file descriptors.", now.net.accept_errors);
  out.counter("muster_http_malformed_requests_total", "Invalid requests refused before they reached an API.",
              now.net.malformed);
  out.counter("muster_http_connections_abandoned_total",
              "Connections whose requests were dropped because the client gave up during a pause of this node.",
              now.net.abandoned);
  out.begin("muster_http_timeouts_total", "Connections closed by a time-out, by phase.", MetricType::Counter);
  out.add({{"phase", "header"}}, static_cast<double>(now.net.header_timeouts));
  out.add({{"phase", "body"}}, static_cast<double>(now.net.body_timeouts));
  out.add({{"phase", "write"}}, static_cast<double>(now.net.write_timeouts));
  out.gauge("muster_http_request_bytes", "Memory of requests in progress.", now.net.request_bytes);
  out.counter("muster_http_requests_refused_total",
              "Incomplete requests refused with 503 because of http.request_bytes.", now.net.refused_for_space);
  out.gauge("muster_http_unsent_bytes", "Memory of responses that wait for slow readers.", now.net.unsent_bytes);
  out.counter("muster_http_readers_cut_total", "Slow readers disconnected because of http.unsent_bytes.",
              now.net.cut_for_space);
  out.counter("muster_http_handler_exceptions_total", "Requests that failed because of a bug in this program.",
              now.net.handler_exceptions);
}

void add_watches(Families& out, const api::WatchCounts& watches) {
  out.begin("muster_watchers", "Clients that wait for changes.", MetricType::Gauge);
  out.add({{"form", "stream"}}, static_cast<double>(watches.streams));
  out.add({{"form", "poll"}}, static_cast<double>(watches.polls));
  out.gauge("muster_watchers_blocked", "Streams whose client has yet to read what was sent.", watches.blocked);
  out.counter("muster_watchers_refused_total", "Streams and long polls refused for lack of room.", watches.refused);
  out.counter("muster_watch_events_total", "Events sent to streams.", watches.events);
}

double flag(bool value) {
  return value ? 1 : 0;
}

void add_peers(Families& out, const ClusterFacts& cluster) {
  const auto each = [&](const char* name, const char* help, auto&& value) {
    out.begin(name, help, MetricType::Gauge);
    for (const core::PeerView& peer : cluster.peers)
      out.add({{"peer", peer.address}}, static_cast<double>(value(peer)));
  };
  each("muster_peer_linked", "1 if this node has a link to the peer.",
       [](const auto& peer) { return flag(peer.linked); });
  each("muster_peer_last_message_seconds", "Time since the last message from the peer, directly or relayed.",
       [](const auto& peer) { return static_cast<double>(peer.last_message.count()) / 1e6; });
  each("muster_peer_ready", "1 if the peer is reachable and ready.", [](const auto& peer) { return flag(peer.ready); });
  each("muster_peer_equal", "1 if the peer had the same registry at its last peer heartbeat.",
       [](const auto& peer) { return flag(peer.equal); });
  each("muster_peer_leases", "Instances that renew at the peer, as it reports.",
       [](const auto& peer) { return peer.leases; });
  each("muster_peer_differing_records", "Records that differed at the last comparison with the peer.",
       [](const auto& peer) { return peer.comparison ? peer.comparison->differing : 0; });
  each("muster_peer_differing_settings", "Cluster-wide settings that differ at the peer. The tokens count as one.",
       [&](const auto& peer) {
         const auto found = cluster.differing_settings.find(peer.origin);
         return found == cluster.differing_settings.end() ? std::size_t{0} : found->second.size();
       });
}

void add_links(Families& out, const ClusterFacts& cluster) {
  const auto address_of = [&](const model::Origin& origin) {
    const auto found = std::find_if(cluster.peers.begin(), cluster.peers.end(),
                                    [&](const core::PeerView& peer) { return peer.origin.node == origin.node; });
    return found == cluster.peers.end() ? model::node_name(origin.node) : found->address;
  };
  const auto each = [&](const char* name, const char* help, MetricType type, auto&& value) {
    out.begin(name, help, type);
    for (const net::PeerLinkStatus& link : cluster.links.links)
      out.add({{"peer", address_of(link.origin)}}, static_cast<double>(value(link)));
  };
  each("muster_link_queue_bytes", "Bytes of messages that wait for the socket.", MetricType::Gauge,
       [](const auto& link) { return link.queue_bytes; });
  each("muster_link_sent_bytes_total", "Bytes sent since the link came up.", MetricType::Counter,
       [](const auto& link) { return link.counts.bytes_out; });
  each("muster_link_received_bytes_total", "Bytes received since the link came up.", MetricType::Counter,
       [](const auto& link) { return link.counts.bytes_in; });
}

void add_addresses(Families& out, const net::PeersStatus& status) {
  out.begin("muster_peer_addresses", "Entries of the list of peers, by state.", MetricType::Gauge);
  for (const net::PeerState state : net::peer_states) {
    const auto count = std::count_if(status.addresses.begin(), status.addresses.end(),
                                     [&](const net::PeerAddressStatus& address) { return address.state == state; });
    out.add({{"state", net::to_string(state)}}, static_cast<double>(count));
  }
  out.gauge("muster_peer_addresses_discovered",
            "Addresses of other nodes that were discovered and are not in the list of peers.",
            status.discovered.size());
  out.begin("muster_peer_refusals_total", "Connections between nodes that either side refused, by cause.",
            MetricType::Counter);
  for (std::size_t cause = 0; cause < net::refusal_causes; ++cause)
    out.add({{"cause", net::to_string(static_cast<net::RefusalCause>(cause))}},
            static_cast<double>(status.refusal_counts[cause]));
}

void add_cluster(Families& out, const MetricsSnapshot& now) {
  out.gauge("muster_peers_expected", "Other nodes in the list of peers.", now.cluster.expected);
  out.gauge("muster_peers_linked", "Other nodes with a link to this one.", now.cluster.links.links.size());
  out.gauge("muster_isolated", "1 if less than half of the other nodes are reachable.", now.gauges.isolated ? 1 : 0);
  out.counter("muster_clients_sent_away_total", "Times that this node, while isolated, sent a client to other nodes.",
              now.clients_sent_away);
  out.begin("muster_state", "1 for the current state of this node.", MetricType::Gauge);
  for (const auto state :
       {core::NodeState::cold, core::NodeState::syncing, core::NodeState::warming, core::NodeState::ready})
    out.add({{"state", core::to_string(state)}}, flag(state == now.cluster.state));
  if (now.nodes_wanted) {
    out.gauge("muster_nodes_wanted", "Nodes that the cluster should have, for a day after one was retired.",
              *now.nodes_wanted);
    out.begin("muster_peer_retired", "1 for a day after an operator has retired the node.", MetricType::Gauge);
    for (const std::string& address : now.retired_nodes) out.add({{"peer", address}}, 1);
  }
  add_addresses(out, now.cluster.links);
  add_peers(out, now.cluster);
  add_links(out, now.cluster);
  out.counter("muster_comparisons_total", "Comparisons of registries that this node started.",
              now.counters.comparisons);
  out.counter("muster_repaired_records_total", "Records received from peers through comparisons.",
              now.counters.repaired);
  out.counter("muster_defended_leases_total",
              "Evictions by other nodes that this node reverted, because the instance renews here.",
              now.counters.defended);
  out.counter("muster_peer_messages_refused_total", "Messages of peers that could not be decoded.",
              now.cluster_counts.messages_refused);
  out.begin("muster_unusable_records_total", "Records that could not be used and were left out.", MetricType::Counter);
  out.add({{"source", "snapshot"}}, static_cast<double>(now.unusable_saved_records));
  out.add({{"source", "peer"}}, static_cast<double>(now.cluster_counts.records_unusable));
  out.counter("muster_peer_clocks_refused_total", "Messages refused because the peer's clock is too far ahead.",
              now.cluster_counts.clocks_refused);
  out.counter("muster_peer_messages_unknown_total", "Messages of an unknown kind, from newer versions.",
              now.cluster_counts.kinds_unknown);
  out.counter("muster_writes_unflushed_total", "Changes confirmed to a client before any peer's socket accepted them.",
              now.cluster_counts.writes_unflushed);
}

void add_security(Families& out, const MetricsSnapshot& now) {
  out.begin("muster_access_refused_total", "Requests that were not allowed, by reason.", MetricType::Counter);
  for (std::size_t i = 0; i < api::refusal_names.size(); ++i)
    out.add({{"reason", api::refusal_names[i]}}, static_cast<double>(now.access.refused[i]));
  out.begin("muster_access_throttled_total", "Requests above a rate limit, by kind.", MetricType::Counter);
  for (std::size_t i = 0; i < api::traffic_names.size(); ++i)
    out.add({{"kind", api::traffic_names[i]}}, static_cast<double>(now.access.throttled[i]));
  out.counter("muster_access_anonymous_total", "Requests that only access.anonymous_roles allowed.",
              now.access.anonymous);
  if (!now.certificate_expiry) return;
  out.gauge("muster_tls_certificate_expiry_seconds", "When the certificate in use expires, in seconds since 1970.",
            now.certificate_expiry->time_since_epoch().count());
  out.counter("muster_tls_handshakes_total", "Successful TLS handshakes.", now.net.tls_handshakes);
  out.counter("muster_tls_failures_total", "TLS handshakes that either side refused.", now.net.tls_failures);
  out.counter("muster_tls_plain_requests_total", "Requests that did not use TLS.", now.net.plain_requests);
}

void add_process(Families& out, const MetricsSnapshot& now) {
  out.gauge("muster_ready", "1 if /readyz responds 200.", now.ready ? 1 : 0);
  out.gauge("muster_behind", "1 while more requests arrive than this node can serve.", flag(now.net.behind));
  out.gauge("muster_loop_lag_seconds", "Longest delay of the event loop in about the last minute.",
            static_cast<double>(now.loop_lag.count()) / 1e6);
  out.gauge("muster_background_jobs", "Encoding jobs that wait or run.", now.background_jobs);
  out.begin("muster_build_info", "Always 1; the labels identify the running program.", MetricType::Gauge);
  out.add({{"version", version()}, {"build", build()}}, 1);
  out.gauge("process_resident_memory_bytes", "Resident memory.", now.process.resident_bytes);
  out.gauge("process_open_fds", "Open file descriptors.", now.process.open_files);
  out.gauge("process_max_fds", "Maximum number of open file descriptors.", now.process.open_files_max);
  out.counter("process_cpu_seconds_total", "Processor time used.", now.process.processor_seconds);
  out.gauge("process_start_time_seconds", "Start of the process, in seconds since 1970.",
            static_cast<double>(now.started_ms) / 1000);
}

/// Prometheus wants all series of one name together.
void add_reported(Families& out, std::vector<parts::Metric> metrics) {
  model::stable_sort(metrics, {}, &parts::Metric::name);
  std::string_view family;
  for (const parts::Metric& metric : metrics) {
    if (std::exchange(family, metric.name) != metric.name)
      out.begin(metric.name.c_str(), metric.help.c_str(),
                metric.name.ends_with("_total") ? MetricType::Counter : MetricType::Gauge);
    for (const auto& [label, value] : metric.series)
      metric.label.empty() ? out.add({}, value) : out.add({{metric.label, label}}, value);
  }
}

}  // namespace

std::string metrics_text(const MetricsSnapshot& snapshot) {
  Families families;
  add_registry(families, snapshot);
  add_self_preservation(families, snapshot.self_preservation, snapshot.cluster.address);
  add_cluster(families, snapshot);
  add_http(families, snapshot);
  add_eureka_readers(families, snapshot.eureka_readers);
  add_watches(families, snapshot.watches);
  add_security(families, snapshot);
  add_process(families, snapshot);
  add_reported(families, snapshot.reported);
  return families.text();
}

}  // namespace muster::app
