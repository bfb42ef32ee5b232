#include "server/parts/eureka_peers/bridge.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "proto/model/ascii.hpp"
#include "proto/model/ip_address.hpp"
#include "server/api/common/gateway_names.hpp"
#include "server/parts/eureka_peers/settings.hpp"

namespace muster::parts::eureka_peers {
namespace {

constexpr std::size_t logged_strangers_max = 32;

std::string authorities_problem(const Settings& settings, const std::string& reason) {
  return "eureka.peer_ca_file " + settings.ca_file + " " + reason;
}

std::string problem_of_ca_file(const config::Settings& all) {
  const auto& settings = all.parts.get<Settings>();
  if (settings.ca_file.empty()) return {};
  const auto loaded = load_authorities(settings.ca_file);
  const auto* const reason = std::get_if<std::string>(&loaded);
  return reason != nullptr ? authorities_problem(settings, *reason) : std::string();
}

void show_renewal_interval(const config::Settings& all, api::Apis::Settings& apis) {
  apis.eureka.native_interval_s = static_cast<std::uint32_t>(all.parts.get<Settings>().renewal_interval.count());
}

/// Whether other programs are likely to have this port too.
bool is_common_port(unsigned port) {
  return port == 80 || port == 443 || port == 8080 || port == 8443;
}

}  // namespace

PartKind Bridge::kind() {
  return {.keys = keys,
          .is_configured = [](const config::Settings& all) { return !all.parts.get<Settings>().peers.empty(); },
          .make = make_part<Bridge>,
          .flags = {{"--eureka-peer", "eureka.peers", "URL",
                     "A Eureka server to exchange instances with; repeat it for each server"}},
          .problem_of = problem_of_ca_file,
          .adjust_limits = [](net::Limits& limits) { limits.large_body_bytes = api::eureka::batch_bytes_max; },
          .adjust_apis = show_renewal_interval,
          .imports = true};
}

Bridge::Peer::Peer(Bridge& bridge, ServiceUrl its_url)
    : url(std::move(its_url)),
      sender(bridge.surroundings_, bridge.forwarder_.shared_ids(), url, [this, &bridge] { bridge.on_response(*this); }),
      list(bridge.surroundings_, url, bridge, [&bridge] { bridge.on_progress(); }) {}

bool Bridge::Peer::has_address(std::string_view address) const {
  return std::ranges::count(sender.addresses(), address) > 0;
}

Bridge::Bridge(const Surroundings& surroundings)
    : surroundings_(surroundings),
      drain_alarm_(surroundings.loop),
      forwarder_(
          surroundings.registry, surroundings.origin,
          [this](const core::Key& key, const News& news) {
            for (Peer& peer : peers_) peer.sender.add(key, news);
          },
          [this](const core::Key& key, const News& news) {
            for (Peer& peer : peers_) peer.sender.add_if_crossed(key, news);
          }) {
  surroundings_.apis.eureka().set_java_servers(this);
}

Bridge::~Bridge() {
  surroundings_.apis.eureka().set_java_servers(nullptr);
}

/// A server that stays in the list keeps its backlog, also if its password changes.
void Bridge::configure(const config::Settings& all) {
  const auto& settings = all.parts.get<Settings>();
  std::list<Peer> listed;
  for (const std::string& text : settings.peers) {
    const auto url = muster::eureka::parse_service_url(text);
    const auto is_same = [&](const Peer& peer) { return peer.url.text() == url->text(); };
    if (!url || std::ranges::any_of(listed, is_same)) continue;
    if (const auto known = std::ranges::find_if(peers_, is_same); known != peers_.end())
      listed.splice(listed.end(), peers_, known);
    else
      listed.emplace_back(*this, *url);
    listed.back().url = *url;
    listed.back().sender.set_backlog_max(settings.backlog);
  }
  peers_.swap(listed);
  forwarder_.set_interval(settings.renewal_interval);
  if (std::ranges::none_of(peers_, [](const Peer& peer) { return peer.url.tls; })) return;
  auto loaded = load_authorities(settings.ca_file);
  if (const auto* const reason = std::get_if<std::string>(&loaded))
    surroundings_.warn(authorities_problem(settings, *reason) +
                       (authorities_ ? ". The earlier certificates stay in use" : ". HTTPS peers are left out"));
  else
    authorities_ = std::get<0>(std::move(loaded));
  peers_.remove_if([this](const Peer& peer) { return peer.url.tls && !authorities_; });
  for (Peer& peer : peers_) {
    if (!peer.url.tls) continue;
    peer.sender.connection().trust(authorities_);
    peer.list.connection().trust(authorities_);
  }
}

/// One list is enough to open for reads, since Java servers have the same instances. But one that has just started
/// shows an empty list.
core::Import Bridge::import() const {
  bool pending = false;
  bool copied = false;
  bool failed = false;
  for (const Peer& peer : peers_) {
    if (peer.list.has_had_instances()) return core::Import::done;
    copied = copied || peer.list.has_copied();
    pending = pending || peer.sender.state() == PeerState::connecting ||
              (peer.list.is_reading() && peer.list.problem().empty());
    failed = failed || peer.sender.state() != PeerState::musterd;
  }
  if (pending) return core::Import::pending;
  if (copied) return core::Import::done;
  return failed ? core::Import::failed : core::Import::none;
}

void Bridge::on_response(Peer& peer) {
  // What only an unreachable server has listed may still depend on it.
  if (peer.sender.state() == PeerState::musterd || (peer.sender.is_absent() && peer.list.only_there() == 0))
    peer.list.postpone();
  else if (peer.sender.state() == PeerState::connected)
    peer.list.read_if_due();
  on_progress();
}

void Bridge::on_progress() {
  if (const core::Import now = import(); std::exchange(reported_import_, now) != now) surroundings_.import_changed();
  const auto is_sending = [](const Peer& peer) {
    return peer.sender.backlog() > 0 && peer.sender.state() == PeerState::connected;
  };
  if (drained_ && std::ranges::none_of(peers_, is_sending)) end_drain();
}

void Bridge::drain(std::chrono::milliseconds deadline, std::function<void()> done) {
  drained_ = std::move(done);
  drain_alarm_.set(deadline, [this] { end_drain(); });
  on_progress();
}

void Bridge::end_drain() {
  drain_alarm_.cancel();
  for (const Peer& peer : peers_)
    if (peer.sender.backlog() > 0)
      surroundings_.warn("eureka peer url=" + peer.url.text() + " backlog=" + std::to_string(peer.sender.backlog()) +
                         ": this node stops without having sent these instances");
  std::exchange(drained_, nullptr)();
}

bool Bridge::is_listed(std::string_view address) const {
  return std::ranges::any_of(peers_, [&](const Peer& peer) { return peer.has_address(address); });
}

/// A server behind a proxy or NAT is known by the address that it announces.
std::string Bridge::name_of(const std::string& address, std::string_view announced) {
  const auto parsed = model::parse_ip_address(announced);
  if (parsed && is_listed(model::to_string(*parsed))) return model::to_string(*parsed);
  return address.empty() ? std::string(api::unknown_gateway) : address;
}

/// A server often registers under another name and address than those of its URL. Then only the port tells.
bool Bridge::is_server(std::string_view payload) const {
  thread_local model::PayloadView view;  // reuses its memory
  if (!model::unpack(payload, view)) return false;
  return std::ranges::any_of(peers_, [](const Peer& peer) {
    return (peer.url.tls ? view.secure_port : view.port).number == peer.url.port &&
           (!is_common_port(peer.url.port) || model::equal_ignoring_case(view.host_name, peer.url.host) ||
            peer.has_address(view.host_name) || peer.has_address(view.address));
  });
}

void Bridge::on_lost_override(const core::Key& key) {
  for (Peer& peer : peers_) peer.sender.add(key, {.override_ = true});
}

void Bridge::on_batch(const std::string& sender, std::size_t entries, std::size_t unreadable) {
  received_ += entries;
  unreadable_ += unreadable;
  for (Peer& peer : peers_) {
    if (!peer.has_address(sender)) continue;
    peer.has_sent_batch = true;
    peer.list.postpone();
  }
  const auto is_resolved = [](const Peer& peer) { return peer.sender.state() != PeerState::connecting; };
  if (!is_listed(sender) && std::ranges::all_of(peers_, is_resolved) &&
      logged_strangers_.size() < logged_strangers_max && logged_strangers_.insert(sender).second)
    surroundings_.warn("batches from address=" + sender +
                       " are accepted, but no URL of eureka.peers leads there. If it is a further Eureka server, add "
                       "it, or it learns nothing from this node");
}

}  // namespace muster::parts::eureka_peers
