#include "server/app/server.hpp"

#include <unistd.h>

#include <csignal>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <random>
#include <utility>

#include <boost/system/system_error.hpp>

#include "config/input_file.hpp"
#include "config/printable.hpp"
#include "config/reload.hpp"
#include "proto/model/peer_address.hpp"
#include "proto/model/url_parts.hpp"
#include "server/api/common/doubt.hpp"
#include "server/api/http/problem.hpp"
#include "server/app/memory/cgroup.hpp"
#include "server/app/process/clock.hpp"
#include "server/app/process/listeners.hpp"
#include "server/app/process/process.hpp"
#include "server/app/process/version.hpp"
#include "server/app/settings/connection_limits.hpp"
#include "server/app/settings/exposure.hpp"
#include "server/app/settings/settings_map.hpp"
#include "server/parts/interface/host_address.hpp"

namespace muster::app {
namespace {

/// How long this node may take to send the last messages to its peers, after the clients are drained. Its optional
/// parts get as long before that.
constexpr std::chrono::milliseconds farewell_deadline{1'000};
/// How long this node may take to write the last snapshot. If it takes longer, the previous snapshot stays. All
/// deadlines together fit into the 30 s that Kubernetes allows.
constexpr std::chrono::milliseconds save_deadline{15'000};

std::chrono::milliseconds time_to_end(const config::Settings& settings) {
  return settings.shutdown.drain_deadline + 2 * farewell_deadline + save_deadline;
}

std::optional<SavedState> saved_state_in(const std::optional<store::DataDirectory>& directory, const std::string& path,
                                         Log& log) {
  if (!directory) return std::nullopt;
  return read_saved_state(path, Clock::wall_ms(), log);
}

std::uint64_t random_seed() {
  std::random_device device;
  return std::uint64_t{device()} << 32 | device();
}

model::Origin begin_boot(std::optional<store::DataDirectory>& directory, const std::string& path, Log& log) {
  if (path.empty()) return store::passing_identity(Clock::wall_ms());
  try {
    directory.emplace(path);
    const model::Origin origin = directory->begin_boot(Clock::wall_ms());
    for (const std::string& warning : directory->warnings()) log->warn("{}", warning);
    return origin;
  } catch (const std::runtime_error& error) {
    throw StartRefused(error.what());
  }
}

bool is_every_address(const std::string& address) {
  return address == "0.0.0.0" || address == "::";
}

bool is_loopback_host(const std::string& host) {
  const auto address = model::parse_ip_address(host);
  return address && model::is_loopback(*address);
}

}  // namespace

Server::Server(CommandLine command_line, config::Loaded configuration, Log& log, Signals& signals,
               ServiceManager& manager)
    : command_line_(std::move(command_line)),
      configuration_(std::move(configuration)),
      log_(log),
      signals_(signals),
      manager_(manager),
      open_files_max_(raise_open_files()),
      configured_limits_(limits_within_open_files(configuration_.settings, open_files_max_, log_)),
      started_ms_(Clock::wall_ms()),
      started_(Clock::monotonic()),
      inputs_(read_start_inputs(configuration_.settings)),
      loop_(1),
      origin_(begin_boot(data_directory_, configuration_.settings.data_dir, log_)),
      events_(loop_, log_, configuration_.settings.limits.events, history_settings()),
      saved_(saved_state_in(data_directory_, configuration_.settings.data_dir, log_)),
      registry_(loop_, saved_ ? core_settings_at_start(*saved_) : core_settings_at_start({}), random_seed(), events_,
                [this](core::Node& node) {
                  if (!saved_) return;
                  node.restore_all(std::move(saved_->records));
                  for (const core::KeyedRecord& item : saved_->later_writes) node.restore(item);
                  if (saved_->found) node.restored(saved_->known, saved_->floors);
                  for (const core::KnownPort& port : saved_->ports) node.restore_port(port);
                }),
      prober_(loop_),
      background_(loop_, log_, configuration_.settings.http.long_responses),
      access_(access_settings(configuration_.settings), access_sources()),
      apis_(registry_, background_, access_, api_settings_now(), api_sources()),
      net_(loop_, apis_.handler(), api::refusal, connection_limits(),
           [this](const std::string& unusual) { log_->warn("{}", unusual); }),
      credentials_(loop_, log_, configuration_.settings, inputs_.credentials, [this] { apply_credentials(); }),
      watch_(loop_),
      store_(loop_, log_, registry_, configuration_.settings, saved_ && saved_->has_damaged_database) {
  for (const peer::Retirement& one : saved_ ? saved_->retirements : std::vector<peer::Retirement>())
    if (!retirements_.covers(one.kind, one.name, one.stamp))
      registry_.execute(nullptr, Retirements::command_for(one.kind, one.name, one.stamp), false, [](const auto&) {});
  saved_.reset();
  checked_.configure(core_settings_now().checks);
  detect_crashes();
  watch_overload();
  if (const std::string& file = configuration_.settings.audit.file; !file.empty()) {
    Audit& audit = audit_.emplace(loop_, log_, file, origin_);
    registry_.set_audit(audit);
    access_audit_.emplace(audit, configuration_.settings.data_dir, origin_.node);
  }
  apply_credentials();
}

Server::~Server() {
  net_.set_upgrades(nullptr);
  events_.history().drop_searches();  // they hold requests of the server, which is destroyed first
  history_requests_.stop();
  background_.stop();  // its jobs use the APIs, which are destroyed first
}

ExitCode Server::run() {
  log_->info("starting version={} node={} boot={} data_dir={} config={}", version(), model::node_name(origin_.node),
             origin_.boot, config::quoted(configuration_.settings.data_dir), config::quoted(command_line_.config_path));
  for (const std::string& warning : configuration_.warnings) log_->warn("{}", warning);
  start_listening();
  log_exposure();
  parts_.configure(configuration_.settings);
  join_cluster();
  watch_memory();
  start_reporting();
  signals_.set_deadline(time_to_end(configuration_.settings));
  signals_.serve(loop_, [this](int signal) { on_stop(signal); }, [this] { on_reload(); });
  config::stop_opening_pipes();
  configuration_watch_.set_running(configuration_, secrets_.current());
  manager_.serve(loop_);
  loop_.run();
  events_.flush();
  if (audit_) audit_->finish();
  events_.history().finish();
  log_->info("stopped exit_code={}", static_cast<int>(exit_code_));
  return exit_code_;
}

void Server::start_listening() {
  const std::size_t workers = worker_threads(Cgroup::whole_cores());
  net_.start_workers(workers);
  try {
    net_.listen(inputs_.listen.address, inputs_.listen.port);
  } catch (const boost::system::system_error& error) {
    std::string what = "listen: " + configuration_.settings.listen + ": cannot listen: " + error.code().message();
    if (error.code() == boost::asio::error::address_in_use)
      what += ". Another program uses this port, maybe another musterd; stop it, or choose another port with --listen";
    throw StartRefused(what);
  }
  const std::string here =
      is_every_address(inputs_.listen.address) ? "127.0.0.1" : model::host_in_url(inputs_.listen.address);
  show_own_url((credentials_.state().tls.value ? "https://" : "http://") + here + ":" + std::to_string(net_.port()));
  const std::chrono::duration<double, std::milli> took = Clock::monotonic() - started_;
  log_->info("listening address={} port={} start_ms={:.1f} workers={}", inputs_.listen.address, net_.port(),
             took.count(), workers);
  const bool is_trial =
      scheme() == "http" && !credentials_.state().tokens.value && configuration_.settings.cluster.peers.empty();
  if (is_trial)
    log_->info("try: curl -X PUT http://{}:{}/v1/services/demo/instances/a -d '{{\"port\": 8080}}'", here, net_.port());
}

void Server::follow_completeness(core::Completeness before, core::Completeness now) {
  apis_.set_refilling(now != core::Completeness::complete);
  if (now == core::Completeness::refilling) {
    const core::Refill& refill = registry_.core().refill_details();
    log_->warn(
        "the registry seems to have lost its data, because {}. Until the instances have had {} s to register again, "
        "reads that would make a caller forget some get 503, or SERVFAIL in DNS",
        config::printable(refill.first_sign()), std::chrono::ceil<std::chrono::seconds>(refill.span()).count());
  } else if (before == core::Completeness::refilling) {
    log_->info("the instances have had their time to register again: all reads are served");
  }
}

void Server::join_cluster() {
  const config::Settings& settings = configuration_.settings;
  const auto log_state = [this](core::NodeState state) {
    const std::chrono::duration<double, std::milli> took = Clock::monotonic() - started_;
    log_->info("state={} instances={} since_start_ms={:.1f}", core::to_string(state), registry_.gauges().instances,
               took.count());
    if (state == core::NodeState::ready && cluster_ && cluster_->list().expected() > 0 && !cluster_->linked())
      log_->warn("serving alone: no link to any of the {} other nodes; see GET /v1/peers for the reasons",
                 cluster_->list().expected());
    if (state == core::NodeState::warming)
      log_->warn(
          "no snapshot and no ready peer: reads respond with 503 until a peer is ready, or for 30 s, so that clients "
          "can register again");
  };
  if (!registry_.ready())
    log_->info("state={}: reads respond with 503 until READY", core::to_string(registry_.state()));
  registry_.on_state([this, log_state](core::NodeState state) {
    log_state(state);
    if (data_wait_) data_wait_->review();
  });
  registry_.on_completeness(
      [this](core::Completeness before, core::Completeness now) { follow_completeness(before, now); });
  net::PeerIdentity identity;
  identity.origin = origin_;
  identity.cluster = settings.cluster.id;
  identity.secret = secrets_.current().own.secret;
  identity.other_secrets = secrets_.current().others();
  identity.url = advertised_url(settings.cluster);
  for (const std::string& warning : secrets_.warnings()) log_->warn("{}", warning);
  identity.tls = credentials_.state().tls.value != nullptr;
  identity.version = version();
  identity.address = own_address().empty() ? ":" + std::to_string(net_.port()) : own_address();
  cluster_.emplace(loop_, std::move(identity), data_directory_.has_value(), registry_, log_);
  cluster_->list().on_expected([this] { reconfigure_registry(); });
  cluster_->isolation().on_isolated([this](bool isolated) { apis_.set_isolated(isolated); });
  cluster_->isolation().inform(apis_.send_away());
  cluster_->isolation().inform(events_.history());
  cluster_->watchers().on_watchers(
      [this](const model::Origin& from, peer::WatchersMessage message) { census_.receive(from, std::move(message)); });
  cluster_->releases().on_report([this](const auto& report) { releases_.take(report, /*is_from_peer=*/true); });
  if (access_audit_)
    cluster_->observe_peers(std::bind_front(&AccessAudit::note_link, &*access_audit_),
                            std::bind_front(&AccessAudit::note_barred, &*access_audit_));
  net_.set_upgrades(&cluster_->peers());
  cluster_->share_settings(settings, credentials_.state().tokens.value.get());
  cluster_->list().configure(settings.cluster);
  if (data_directory_)
    snapshots_.emplace(loop_, settings.data_dir, settings.snapshot.period, registry_, log_)
        .on_written([this](auto snapshot) { store_.drop_obsolete(std::move(snapshot)); });
}

void Server::start_reporting() {
  data_wait_.emplace(loop_, empty_mark_, registry_.address_of(origin_.node), configuration_.settings, registry_,
                     *cluster_, snapshots_, audit_, log_);
  const Snapshots* snapshots = snapshots_ ? &*snapshots_ : nullptr;
  damaged_data_.emplace(loop_, log_, registry_, cluster_->notices(), configuration_.settings.data_dir);
  // Their warnings are shown in this order.
  const NodeStatus::Reporters reporters{
      &credentials_,    &secrets_,      &cluster_->settings(),  &parts_,
      &checked_,        &store_,        &*damaged_data_,        &audit_report_,
      snapshots,        &*data_wait_,   &configuration_watch_,  &cluster_->list().file(),
      &memory_watch_,   &near_limits_,  &configuration_report_, &attention_,
      &refusal_report_, &token_expiry_, &events_.history(),     &releases_};
  const ThisNode self{.origin = origin_,
                      .started_ms = started_ms_,
                      .started = started_,
                      .listen_address = inputs_.listen.address,
                      .port = net_.port(),
                      .own_address = own_address(),
                      .only_loopback = inputs_.exposed_by.empty(),
                      .unusable_saved_records = unusable_saved_records_};
  const LoadSource load = [this] {
    return Load{.net = net_.stats(),
                .connection_limit = connection_limit_name(net_.limits()),
                .apis = apis_.counts(),
                .watches = apis_.watches(),
                .access = access_.counts(),
                .clients_sent_away = apis_.send_away().sent_away(),
                .eureka_readers = apis_.eureka().reader_counts(),
                .loop_lag = watch_.lag()};
  };
  status_.emplace(self, reporters, configuration_, registry_, *cluster_, credentials_, retirements_, events_, parts_,
                  *data_wait_);
  alerts_.emplace(loop_, *status_, load, snapshots, registry_, cluster_->notices(), retirements_, events_, attention_,
                  stopped_, releases_, log_);
  retire_requests_.emplace(*status_, *alerts_, retirements_, registry_, events_, log_);
  snapshot_requests_.emplace(*status_, registry_, background_, audit_);
  metrics_.emplace(*status_, load, configuration_.settings, registry_, events_, *cluster_, credentials_, retirements_,
                   alerts_->missing_nodes(), stopped_, background_);
}

/// Connects the core's crash detection with the sockets.
void Server::detect_crashes() {
  net_.on_closed(
      [this](std::uint64_t connection, bool by_client) { registry_.connection_closed(connection, by_client); });
  net_.watch_hosts({.is_wanted = [this](const std::string& address) { return registry_.core().watches(address); },
                    .changed =
                        [this](const std::string& address, bool is_silent) {
                          boost::asio::post(loop_, [this, event = core::HostSilence{address, is_silent}] {
                            registry_.notify(event);
                          });
                        }});
  registry_.on_probe([this](const core::Probe& probe) {
    const auto done = [this, id = probe.id](std::optional<core::ProbeResult> result) {
      registry_.notify(core::Probed{id, result.value_or(core::ProbeResult::unknown), result.has_value()});
    };
    if (probe.target.is_host()) return pinger_.ping(probe.target.address, done);
    prober_.probe(probe.target.address, probe.target.port, done,
                  probe.is_for_host ? core::ProbeResult::connected : core::ProbeResult::unknown);
  });
}

void Server::watch_overload() {
  net_.set_health_paths({"/healthz", "/readyz", "/metrics"});
  net_.on_behind([this](bool behind) {
    registry_.notify(core::Backlog{behind});
    if (behind)
      log_->warn("behind: more requests arrive than this node can serve; no lease ends until it has caught up");
    else
      log_->info("caught up: requests are served in time again");
  });
}

void Server::watch_memory() {
  for (Background* worker : {&background_, &history_requests_.worker()})
    worker->guard_memory([this](std::size_t bytes) { return memory_watch_.has_room(bytes); },
                         [this] { memory_watch_.job_ended(); });
  const auto count_connections = [this] { return net_.stats().open; };
  memory_watch_.start(count_connections, [this] { apply_memory_plan(); });
  net_.on_accepted([this] { memory_watch_.note_growth(1); });
}

void Server::apply_memory_plan() {
  const MemoryPlan& plan = memory_watch_.plan();
  const api::MemoryShares shares = plan.api_shares(configuration_.settings.memory);
  registry_.memory().shares = shares;
  apis_.send_away().set_bytes_max(shares.table_bytes);
  if (audit_) audit_->set_memory_share(plan.audit_bytes());
  events_.set_events_max(plan.events(configuration_));
  net_.set_limits(connection_limits());
  reconfigure_registry();
}

std::vector<LimitUse> Server::limit_uses() const {
  const config::Settings& settings = configuration_.settings;
  const core::Gauges gauges = registry_.gauges();
  const MemoryPlan& memory = memory_watch_.plan();
  const bool by_files = net_.limits().is_capped_by_open_files;
  return {
      {"memory", "its memory limit in bytes", memory_watch_.used_of_usable(), memory.usable},
      {"registry_memory", "the instances' share of its memory limit in bytes", gauges.counted_bytes,
       memory.registry_bytes(settings.memory)},
      {"instances", "limits.instances", gauges.instances, settings.limits.instances},
      {"services", "limits.services", gauges.services, settings.limits.services},
      {"checked_instances", "limits.checked_instances", gauges.checked_instances, settings.limits.checked_instances},
      {by_files ? "open_files" : "connections",
       by_files ? "the connections that its limit of open files allows (ulimit -n, LimitNOFILE)" : "http.connections",
       net_.stats().open, net_.limits().is_capped_by_memory ? 0 : net_.limits().connections}};
}

/// Null without tokens, so that registrations do not pay for it.
std::unique_ptr<api::TakenNames> Server::index_taken_names() {
  if (!inputs_.credentials.tokens.value) return nullptr;
  const auto& ports = inputs_.part_addresses;
  return std::make_unique<api::TakenNames>(registry_, ports.contains("dns.listen") && ports.contains("consul.listen"));
}

api::Access::Sources Server::access_sources() {
  return {.now = [] { return Clock::monotonic(); },
          .wall_ms = Clock::wall_ms,
          .has_instances = [this](const std::string& service) { return registry_.core().has_instances(service); },
          .refused =
              [this](const api::Request& request, api::RefusalReason reason, const api::Problem& problem) {
                if (audit_) audit_->add(request, reason, problem);
              },
          .refused_again =
              [this] {
                if (audit_) audit_->drop_line();
              },
          .warn = [this](const std::string& line) { log_->warn("{}", line); },
          .registration_refused =
              [this](const core::Caller& caller, const core::Key& key, const api::SettingRefusal& refusal) {
                // A client that repeats its registration tries another node, which then has no change to tell this one.
                if (refusal.setting.starts_with("rate_limits.") && registry_.core().instance(key).entry) return;
                registry_.refusals().note(caller, key, refusal, Clock::monotonic());
              },
          .taken_names = taken_names_.get()};
}

void Server::apply_credentials() {
  net_.set_tls(credentials_.state().tls.value);
  access_.set_tokens(credentials_.state().tokens.value);
  close_what_is_not_allowed();
  token_expiry_.review();
  checked_.set_tls(credentials_.state().checks.value);
  if (access_audit_) access_audit_->note_tokens(credentials_.state().tokens.value.get());
  if (cluster_) cluster_->share_settings(configuration_.settings, credentials_.state().tokens.value.get());
}

void Server::close_what_is_not_allowed() {
  net_.check_watchers([this](api::Connection& connection) { return access_.may_still_read(connection); });
}

void Server::log_exposure() {
  for (const std::string& warning : exposure_warnings(configuration_.settings, inputs_.exposed_by.empty()))
    log_->warn("{}", warning);
}

core::Settings Server::core_settings_now() const {
  core::Settings out = core_settings(configuration_.settings, origin_);
  out.has_disk = !configuration_.settings.in_memory;
  out.crash_detection.loopback = inputs_.exposed_by.empty();
  out.crash_detection.host_addresses = host_addresses_.all();
  return out;
}

core::Settings Server::core_settings_at_start(const SavedState& saved) const {
  core::Settings out = core_settings_now();
  // A node without peers decides whether to wait for its clients before it gets the records.
  out.served_before = saved.served_before && !has_durable_instances(saved);
  out.started_empty = empty_mark_.has_value();
  out.clock_mark = saved.clock_mark;
  out.away = saved.away;
  out.import = parts::Parts::import_at_start(configuration_.settings);
  return out;
}

HistorySettings Server::history_settings() {
  const config::Settings& settings = configuration_.settings;
  return {.self = origin_,
          .started_ms = started_ms_,
          .data_directory = settings.data_dir,
          .file_bytes_max = settings.limits.events == 0 ? 0 : settings.limits.event_file_bytes,
          .address_of = [this](std::uint64_t node) { return registry_.address_of(node); },
          .registry = [this] { return registry_.registry(); }};
}

api::Apis::Settings Server::api_settings_now() {
  api::Apis::Settings out = api_settings(configuration_.settings);
  out.native.address_for_other_hosts = std::bind_front(&Server::address_for_other_hosts, this);
  return out;
}

api::Apis::Sources Server::api_sources() {
  return {
      .replicas = [this] { return cluster_ ? cluster_->replicas(scheme()) : api::eureka::Replicas{}; },
      .documents = {.node = [this](const auto& readable) { return status_->node_document(readable); },
                    .peers = [this](const auto& readable) { return status_->peers_document(readable); },
                    .diff = [this](const auto& readable) { return diff_document(status_->cluster_facts(), readable); },
                    .events =
                        [this](const auto& query, const auto& done) {
                          EventHistory& history = events_.history();
                          const bool refills = api::may_lack_instances(registry_);
                          history.find(refills ? history.without_stale_removals(query) : query, done);
                        },
                    .watchers = [this](const api::v1::WatchersQuery& query,
                                       WatcherCensus::Done done) { return census_.ask(query, std::move(done)); },
                    .calls = [this](const auto& query, const auto& done) { return census_.ask_for_calls(query, done); },
                    .gone_services = [this] { return status_->gone_services(); },
                    .certificate_expiry = [this] { return credentials_.certificate_expiry_ms(); },
                    .alerts = [this](const auto& readable) { return alerts_->document(readable); },
                    .retire =
                        [this](peer::RetiredKind kind, std::string name, const core::Caller& caller) {
                          return retire_requests_->retire(kind, std::move(name), caller);
                        },
                    .recovery = recovery_actions(),
                    .flapping_services = [this] { return attention_.flapping_services(); },
                    .disrupted_services = [this] { return events_.history().outages().services(); },
                    .history =
                        [this](const auto& query, const auto& done) {
                          history_requests_.ask(query, std::bind_front(&StoppedServices::rules_out, &stopped_), done);
                        },
                    .releases = release_actions()},
      .operations = {.ready = [this] { return status_->ready(); },
                     .readyz_refusal = [this] { return status_->readyz_refusal(); },
                     .metrics = [this](const auto& done) { metrics_->send(done); }}};
}

api::v1::RecoveryActions Server::recovery_actions() {
  return {.snapshot = [this](const auto& caller, const auto& done) { snapshot_requests_->encode(caller, done); },
          .stop_waiting = [this](const core::Caller& caller) { return data_wait_->end(caller); }};
}

api::v1::ReleaseActions Server::release_actions() {
  return {.split_document = std::bind_front(&ReleaseWatch::split_document, &releases_),
          .node_without_splits = [this] { return node_without_splits(); },
          .take_report =
              [this](const model::CallerReport& report) {
                cluster_->releases().pass_on(report);
                releases_.take(report, /*is_from_peer=*/false);
              }};
}

std::string Server::node_without_splits() {
  const ClusterFacts facts = status_->cluster_facts();
  return cluster_->releases().node_without_splits(std::bind_front(is_listed, std::cref(facts)));
}

WatcherCensus::Sources Server::census_sources() {
  const auto nodes = [this] {
    std::vector<NodeWatchers> out = cluster_ ? cluster_->watchers().nodes_with_watchers() : std::vector<NodeWatchers>();
    out.push_back({origin_, registry_.address_of(origin_.node), NodeWatchers::State::answered});
    std::ranges::sort(out, {}, &NodeWatchers::address);
    return out;
  };
  return {.own = [this](const api::v1::WatchersQuery& query) { return apis_.watchers_of(query); },
          .nodes = nodes,
          .send =
              [this](const model::Origin& to, std::string message) {
                if (cluster_) cluster_->watchers().send_about_watchers(to, std::move(message));
              }};
}

/// The server refuses a request that is too large before any API sees it.
void Server::note_refused_head(const api::Request& head, unsigned status) {
  if (status == 413) access_.note_refused_head(head, {"http.body_bytes", "its body is too large"});
  if (status != 431) return;
  const bool has_too_many = head.headers.size() >= configured_limits_.headers;
  access_.note_refused_head(head, {has_too_many ? "http.headers" : "http.header_bytes", "its headers are too large"});
}

net::Limits Server::connection_limits() {
  net::Limits limits = configured_limits_;
  memory_watch_.plan().fit_buffers(configuration_, limits);
  limits.may_be_large = [this](const api::Request& head) { return apis_.eureka().is_batch(head); };
  limits.adapt_refusal = [this](const api::Request& head, api::Response& refusal) {
    note_refused_head(head, refusal.status);
    api::eureka::EurekaApi::adapt_refusal(head, refusal);
  };
  limits.client_of = [this](const api::Request& head) { return access_.client_of(head); };
  limits.too_large = [this](const core::Caller& caller) {
    access_.warn(caller, "batch refused", "it is too large; raise http.body_bytes above 16 MiB");
  };
  return limits;
}

parts::Surroundings Server::surroundings() {
  return {.loop = loop_,
          .registry = registry_,
          .background = background_,
          .apis = apis_,
          .server = net_,
          .listen_addresses = inputs_.part_addresses,
          .open_files_max = open_files_max_,
          .origin = origin_,
          .version = version(),
          .inform = [this](const std::string& line) { log_->info("{}", line); },
          .warn = [this](const std::string& line) { log_->warn("{}", line); },
          .import_changed = [this] { reconfigure_registry(); },
          .on_configuration_request =
              [this](const api::Request& request, const api::ConfigurationRequest& asked) {
                configuration_requests_.note(request, asked);
              }};
}

/// Returns the address of this node for its peers. Empty if the node listens on every address: the peers then use the
/// one at which they reach it.
std::string Server::own_address() const {
  if (is_every_address(inputs_.listen.address) || net_.port() == 0) return {};
  return model::host_in_url(inputs_.listen.address) + ":" + std::to_string(net_.port());
}

void Server::follow_host_addresses() {
  public_address_ = find_public_address();
  reconfigure_registry();
}

/// The address at which other hosts reach this one. None if they can read the registry at none of its ports.
std::optional<std::string> Server::find_public_address() const {
  std::vector<std::string> hosts{inputs_.listen.address};
  for (const auto& [key, place] : inputs_.part_addresses) hosts.push_back(place.host);
  const auto open = std::ranges::find_if_not(hosts, is_loopback_host);
  if (open == hosts.end()) return std::nullopt;
  const auto found = parts::host_address(configuration_.settings, *open);
  return found && !is_loopback_host(*found) ? found : std::nullopt;
}

/// The application's socket decides. If it has none yet, but says that it serves, a peer on another host shows that
/// this one is no laptop.
std::optional<std::string> Server::address_for_other_hosts(std::uint16_t port, bool serves) {
  if (!public_address_ || has_listener(*public_address_, port)) return public_address_;
  if (!serves || has_listener("127.0.0.1", port) || has_listener("::1", port)) return std::nullopt;
  const auto is_elsewhere = [this](const net::PeerLinkStatus& link) {
    const std::string host(link.dialed ? model::split_url(link.remote).value_or(model::UrlParts()).host : link.remote);
    return !is_loopback_host(host) && !host_addresses_.all().contains(host);
  };
  return std::ranges::any_of(cluster_->peers().status().links, is_elsewhere) ? public_address_ : std::nullopt;
}

void Server::on_stop(int signal) {
  const char* name = signal == SIGINT ? "SIGINT" : "SIGTERM";
  if (status_->draining()) {
    log_->warn("stopping at once signal={} connections={}", name, net_.stats().open);
    exit_code_ = exit_failed;
    loop_.stop();
    return;
  }
  const auto deadline = configuration_.settings.shutdown.drain_deadline;
  log_->info("draining signal={} connections={} deadline_ms={}", name, net_.stats().open, deadline.count());
  manager_.stop(time_to_end(configuration_.settings));
  status_->begin_draining();
  data_wait_->stop();
  // Drain the clients first, so that their last writes still reach the peers.
  net_.drain(deadline, [this] {
    parts_.drain(farewell_deadline, [this] {
      events_.ignore_nodes();
      cluster_->drain(farewell_deadline, [this] { finish(); });
    });
  });
}

void Server::finish() {
  if (snapshots_ && !snapshots_->write_last()) {
    log_->error("the last snapshot could not be written: this node loses the changes since the previous one");
    exit_code_ = exit_failed;
  }
  if (exit_code_ == exit_good) data_wait_->write_last();
  loop_.stop();
}

void Server::on_reload() {
  if (status_->draining()) return log_->info("reload ignored: the node is stopping");
  credentials_.reload();
  if (std::error_code ignored; std::filesystem::is_fifo(command_line_.config_path, ignored))
    log_->warn("--config {} is a pipe, so it is not read again; to change it, restart the node",
               config::quoted(command_line_.config_path));
  auto read = config::unless_emptied(configuration_, load_configuration(command_line_, ::environ));
  if (const auto* problems = std::get_if<config::Problems>(&read)) {
    for (const std::string& problem : *problems) log_->error("reload refused, no setting changed: {}", problem);
    return;
  }
  config::Reloaded reloaded = config::reload(configuration_, std::get<config::Loaded>(read));
  if (const std::string problem = exposure_problem(reloaded.effective.settings, inputs_.exposed_by); !problem.empty())
    return log_->error("reload refused, no setting changed: {}", problem);
  for (const std::string& warning : reloaded.effective.warnings)
    if (std::ranges::count(configuration_.warnings, warning) == 0) log_->warn("{}", warning);
  configuration_ = std::move(reloaded.effective);
  log_exposure();
  apply(configuration_.settings);
  cluster_->list().configure(configuration_.settings.cluster);
  for (const config::Change& change : reloaded.applied)
    log_->info("reloaded key={} before={} after={}", change.key->name, config::to_toml(change.before),
               config::to_toml(change.after));
  for (const config::Change& change : reloaded.needs_restart)
    log_->warn("reloaded key={} runs_with={} wants={}: takes effect after a restart", change.key->name,
               config::to_toml(change.before), config::to_toml(change.after));
  if (!reloaded.needs_restart.empty()) check_next_start(std::get<config::Loaded>(read).settings);
  const bool new_secret = secrets_.reload(configuration_.settings.cluster, cluster_->peers());
  configuration_watch_.set_running(configuration_, secrets_.current());
  log_->info("reloaded changed={} needs_restart={}", reloaded.applied.size(),
             reloaded.needs_restart.size() + (new_secret ? 1 : 0));
}

/// Settings that wait for a restart are not in use, so nothing else would notice a mistake in them.
void Server::check_next_start(const config::Settings& settings) {
  background_.submit([settings] { return next_start_problem(settings); },
                     [this](const std::optional<std::string>& problem) {
                       if (!problem) return log_->warn("the next start cannot be checked: {}", job_failure_text);
                       if (!problem->empty()) log_->error("the next start will fail: {}", *problem);
                     });
}

void Server::apply(const config::Settings& settings) {
  log_.set_level(settings.log.level);
  signals_.set_deadline(time_to_end(settings));
  parts_.configure(settings);
  configured_limits_ = limits_within_open_files(settings, open_files_max_, log_);
  memory_watch_.check();
  apply_memory_plan();
  access_.reconfigure(access_settings(settings));
  public_address_ = find_public_address();
  apis_.reconfigure(api_settings_now());
  apply_credentials();
  background_.set_jobs_max(settings.http.long_responses);
}

void Server::reconfigure_registry() {
  core::Settings core = core_settings_now();
  core.peers = cluster_->list().expected();
  core.refused = !cluster_->list().refused().empty();
  core.import = parts_.import();
  core.address = own_address();
  core.limits.memory = memory_watch_.plan().core_limits(configuration_.settings.memory);
  core.limits.changes = memory_watch_.plan().changes(configuration_);
  checked_.configure(core.checks);
  registry_.reconfigure(core);
}

}  // namespace muster::app
