#include "server/app/cluster/cluster.hpp"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "proto/model/ascii.hpp"
#include "proto/model/peer_address.hpp"
#include "proto/peer/encode.hpp"
#include "server/app/process/clock.hpp"
#include "server/app/settings/settings_map.hpp"
#include "server/core/base/hybrid_clock.hpp"

namespace muster::app {
namespace {

constexpr std::string_view lasting_capability = "lasting";  ///< the node has a data directory
constexpr std::chrono::milliseconds check_period{200};
constexpr unsigned checks_per_file = 10;
constexpr unsigned checks_for_new_list = 50;  ///< time to resolve its names
// How many refusals are logged. Strangers can cause them, so there must be a limit.
constexpr std::size_t logged_refusals_max = 64;
// Nodes that start together refuse each other for a moment, until they have resolved all names and dialed each other.
constexpr std::chrono::milliseconds refused_logged_after{2'000};
constexpr unsigned self_reference_checks_logged_at = 50;  ///< ten seconds

net::PeerIdentity with_capabilities(net::PeerIdentity identity, bool lasting) {
  if (lasting) identity.capabilities.emplace_back(lasting_capability);
  identity.capabilities.emplace_back(peer::extensions_capability);
  identity.capabilities.emplace_back(peer::settings_capability);
  identity.capabilities.emplace_back(peer::watchers_capability);
  identity.capabilities.emplace_back(peer::checks_capability);
  identity.capabilities.emplace_back(peer::notices_capability);
  return identity;
}

/// The bytes of one message for each dialect. Each is encoded when it is first needed.
class Encodings {
 public:
  explicit Encodings(const peer::Message& message) : message_(message) {}

  /// Null if a node of this dialect can read nothing of the message.
  const net::Message& in(peer::Dialect dialect) {
    net::Message& bytes = bytes_.at(static_cast<std::size_t>(dialect));
    if (bytes) return bytes;
    if (dialect == peer::Dialect::extensible)
      bytes = std::make_shared<const std::string>(peer::encode(message_));
    else if (const auto part = peer::readable_part(dialect, message_))
      bytes = std::make_shared<const std::string>(peer::encode(*part));
    return bytes;
  }

 private:
  const peer::Message& message_;
  std::array<net::Message, static_cast<std::size_t>(peer::Dialect::extensible) + 1> bytes_;
};

}  // namespace

std::string refused_for_good(const std::vector<net::PeerAddressStatus>& addresses) {
  for (const net::PeerAddressStatus& address : addresses) {
    const bool ends = address.indirect && address.end_cause == net::EndCause::caller_not_listed;
    if (address.state == net::PeerState::refused && !ends) return address.address + ": " + address.reason;
  }
  return {};
}

bool leads_to_ourselves_alone(const std::vector<net::PeerAddressStatus>& addresses) {
  return !addresses.empty() && std::all_of(addresses.begin(), addresses.end(), [](const auto& address) {
    return address.state == net::PeerState::ourselves &&
           std::all_of(address.endpoints.begin(), address.endpoints.end(),
                       [](const auto& endpoint) { return endpoint.state != net::PeerState::connecting; });
  });
}

api::eureka::Replicas replicas_of(const std::vector<net::PeerAddressStatus>& addresses, const std::string& scheme) {
  api::eureka::Replicas out;
  std::set<std::string> listed;
  const auto add = [&](const std::string& place, net::PeerState state) {
    const std::string url = scheme + "://" + place + "/eureka/";
    if (state == net::PeerState::ourselves || !listed.insert(url).second) return;
    out.registered.push_back(url);
    (state == net::PeerState::connected ? out.available : out.unavailable).push_back(url);
  };
  for (const net::PeerAddressStatus& address : addresses) {
    const auto parsed = model::parse_peer_address(address.address);
    const auto* place = std::get_if<model::PeerAddress>(&parsed);
    if (!place) continue;
    if (address.endpoints.size() > 1)
      for (const net::PeerEndpointStatus& endpoint : address.endpoints) add(endpoint.endpoint, endpoint.state);
    else
      add(model::host_in_url(place->host) + ":" + std::to_string(place->port), address.state);
  }
  return out;
}

std::string advertised_url(const config::Cluster& settings) {
  std::string out = model::to_lower(settings.advertise_url);
  if (out.ends_with('/')) out.pop_back();
  return out;
}

Cluster::Cluster(boost::asio::io_context& loop, net::PeerIdentity identity, bool lasting, RegistryLoop& registry,
                 Log& log)
    : loop_(loop),
      registry_(registry),
      log_(log),
      peers_(loop, with_capabilities(identity, lasting), {}, *this),
      deadline_(loop),
      check_timer_(loop),
      file_(loop, log, identity.tls, [this] { apply_list(/*keep_links=*/true); }) {
  registry_.set_transport(this);
  check_peers();
}

Cluster::~Cluster() {
  registry_.set_transport(nullptr);
}

// --- the list of peers

void Cluster::configure(const config::Cluster& settings) {
  const bool same_peers = std::exchange(configured_, settings.peers) == settings.peers;
  own_url_ = advertised_url(settings);
  file_.set_path(settings.peers_file);
  apply_list(/*keep_links=*/same_peers);
}

void Cluster::apply_list(bool keep_links) {
  std::vector<std::string> addresses = configured_;
  addresses.insert(addresses.end(), file_.peers().begin(), file_.peers().end());
  if (addresses != addresses_ || (links_kept_ && !keep_links)) {
    if (!addresses_.empty()) list_changed_at_ = checks_;
    addresses_ = addresses;
    links_kept_ = keep_links;
    peers_.set_addresses(std::move(addresses), keep_links);
  }
  count_expected(peers_.status());
}

void Cluster::check_peers() {
  check_timer_.expires_after(check_period);
  check_timer_.async_wait([this](const boost::system::error_code& error) {
    if (error) return;
    if (++checks_ % checks_per_file == 0) file_.check();
    if (links_kept_ && file_.settled()) apply_list(/*keep_links=*/false);
    for (const std::string& warning : settings_.take_new_warnings(std::chrono::steady_clock::now()))
      log_->warn("{}", warning);
    const net::PeersStatus status = peers_.status();
    count_expected(status);
    dismiss_removed_peers();
    log_isolation();
    if (send_away_) update_send_away(status);
    log_withheld();
    log_refusals(status.refusals);
    log_self_reference(status);
    check_peers();
  });
}

/// If an operator has removed all other nodes from the list, those that are away count as having left. The core cannot
/// tell this from a name that has lost its addresses in a split.
void Cluster::dismiss_removed_peers() {
  if (!list_changed_at_ || links_kept_) return;
  if (checks_ - *list_changed_at_ > checks_for_new_list) list_changed_at_.reset();
  if (expected() > 0) return;
  for (const core::PeerView& peer : registry_.peers_now())
    if (peer.reach == core::Reach::unreachable) registry_.notify(core::PeerDown{peer.origin, /*left=*/true});
}

void Cluster::log_isolation() {
  const bool isolated = registry_.gauges().announces_isolation;
  if (isolated == isolated_) return;
  isolated_ = isolated;
  if (isolated_changed_) isolated_changed_(isolated);
  if (isolated)
    log_->warn(
        "isolated: less than half of the other nodes are reachable, so this node may list outdated instances; its "
        "responses have Muster-Isolated: true. See GET /v1/peers");
  else
    log_->info("no longer isolated: at least half of the other nodes are reachable again");
}

void Cluster::update_send_away(const net::PeersStatus& status) {
  if (!isolated_) {
    sending_away_logged_ = false;
    return send_away_->set({});
  }
  const auto reachable = static_cast<std::size_t>(
      std::ranges::count_if(registry_.peers_now(), [](const core::PeerView& peer) { return peer.reachable; }));
  const std::size_t may_run = nodes_that_may_run(status, own_url_);
  send_away_->set({.isolated = true,
                   .peers = expected(),
                   .silent = may_run - std::min(may_run, reachable),
                   .behind = registry_.gauges().behind});
  if (send_away_->active() && !std::exchange(sending_away_logged_, true))
    log_->warn(
        "sending clients away: the other nodes are silent and may still serve, so some heartbeats and reads of Eureka "
        "and Nacos clients fail here. Clients that come back are served");
}

void Cluster::log_withheld() {
  const auto may_need_line = [](const auto& item) {
    return item.second.dialect != peer::Dialect::extensible && !item.second.withheld_logged;
  };
  if (std::none_of(links_.begin(), links_.end(), may_need_line)) return;
  for (const core::PeerView& peer : registry_.peers_now()) {
    const auto link = links_.find(peer.origin);
    if (peer.withheld.records == 0 || link == links_.end() || std::exchange(link->second.withheld_logged, true))
      continue;
    const core::Key& example = peer.withheld.examples.front();
    log_->warn(
        "records withheld node={} records={} service={} id={}: that node runs an earlier release, which cannot read "
        "such names, so it does not list these instances until it is upgraded. Logged once per link; see GET /v1/peers",
        peer.address, peer.withheld.records, example.service, example.id);
  }
}

void Cluster::log_refusals(const std::vector<net::PeerRefusalStatus>& refusals) {
  for (const net::PeerRefusalStatus& refused : refusals) {
    // If a caller sends no greeting, it is probably not a node.
    const bool lasts = refused.first_ago - refused.last_ago >= refused_logged_after;
    const bool silent = refused.cause == net::RefusalCause::greeting || refused.cause == net::RefusalCause::room;
    // refuse_clock() or peer_down() has already logged refused messages.
    const bool logged = refused.end_cause == net::EndCause::message_refused;
    const std::string& address = refused.dialed || refused.address.empty() ? refused.remote : refused.address;
    if (!lasts || logged || (silent && !refused.dialed) || logged_refusals_.size() >= logged_refusals_max ||
        !logged_refusals_.emplace(address, refused.reason).second)
      continue;
    log_->warn("peer refused address={} dialed={} reason={}; logged once, although the attempts continue", address,
               refused.dialed, refused.reason);
  }
}

void Cluster::log_self_reference(const net::PeersStatus& status) {
  const bool leads_nowhere_else = links_.empty() && leads_to_ourselves_alone(status.addresses);
  self_reference_checks_ =
      leads_nowhere_else ? std::min(self_reference_checks_ + 1, self_reference_checks_logged_at + 1) : 0;
  if (self_reference_checks_ == self_reference_checks_logged_at)
    log_->warn(
        "every entry of cluster.peers leads to this node itself, so it serves alone. If there are other nodes, list "
        "the "
        "address of each, or a name that resolves to all");
}

void Cluster::count_expected(const net::PeersStatus& status) {
  const std::vector<net::PeerAddressStatus>& addresses = status.addresses;
  std::size_t expected = expected_nodes(addresses, status.discovered, own_url_);
  // A half-written peers file must not end an isolation.
  if (isolated_ && links_kept_) expected = std::max(expected, expected_.value_or(0));
  std::string refused = refused_for_good(addresses);
  if (expected_ == expected && refused_ == refused) return;
  expected_ = expected;
  refused_ = std::move(refused);
  if (expected_changed_) expected_changed_();
}

// --- outgoing messages

void Cluster::share_settings(const config::Settings& settings, const api::Tokens* tokens) {
  settings_.set_own(settings, tokens);
  send_settings();
}

void Cluster::send_settings() {
  for (const auto& [to, digests] : settings_.take_unsent())
    peers_.send(to, std::make_shared<const std::string>(peer::write_greeting(digests)));
}

void Cluster::send(std::vector<core::Outgoing> messages) {
  for (const core::Outgoing& outgoing : messages) {
    if (links_.empty()) return;
    const bool write = std::holds_alternative<peer::Changes>(outgoing.message) && !outgoing.to;
    if (outgoing.to && !links_.contains(*outgoing.to)) continue;
    Encodings bytes(outgoing.message);
    if (write) ++writes_;
    if (outgoing.to) {
      Link& link = links_.at(*outgoing.to);
      send(*outgoing.to, link, bytes.in(link.dialect), false);
    } else {
      for (auto& [origin, link] : links_) send(origin, link, bytes.in(link.dialect), write);
    }
  }
}

void Cluster::send(const model::Origin& to, Link& link, const net::Message& bytes, bool write) {
  if (!bytes) return;
  const auto number = peers_.send(to, bytes);
  if (number && write) link.unflushed.push_back({*number, writes_});
}

bool Cluster::has_writable_peer() const {
  return std::any_of(links_.begin(), links_.end(), [](const auto& item) { return !item.second.slow; });
}

void Cluster::on_flushed(std::function<void()> done) {
  if (!has_writable_peer()) {
    if (!links_.empty()) ++counts_.writes_unflushed;
    return done();
  }
  waiting_.push_back({writes_, std::chrono::steady_clock::now() + flush_patience, std::move(done)});
  await_deadline();
}

void Cluster::await_deadline() {
  if (deadline_set_ || waiting_.empty()) return;
  deadline_set_ = true;
  deadline_.expires_at(waiting_.front().until);
  deadline_.async_wait([this](const boost::system::error_code& error) {
    if (error) return;
    deadline_set_ = false;
    const auto now = std::chrono::steady_clock::now();
    while (!waiting_.empty() && waiting_.front().until <= now) {
      for (auto& [origin, link] : links_) link.slow = link.slow || !link.unflushed.empty();
      ++counts_.writes_unflushed;
      const auto done = std::move(waiting_.front().done);
      waiting_.pop_front();
      done();
    }
    await_deadline();
  });
}

/// Completes the requests that waited for this write or an earlier one.
void Cluster::release(std::uint64_t write) {
  while (!waiting_.empty() && waiting_.front().write <= write) {
    const auto done = std::move(waiting_.front().done);
    waiting_.pop_front();
    done();
  }
}

// --- events of the links

void Cluster::peer_up(const net::PeerInfo& peer) {
  const auto& can = peer.capabilities;
  const bool lasting = std::find(can.begin(), can.end(), lasting_capability) != can.end();
  log_->debug("link up node={} boot={} address={} remote={} version={} dialed={}", model::node_name(peer.origin.node),
              peer.origin.boot, peer.address, peer.remote, peer.version, peer.dialed);
  links_[peer.origin] = Link{.unflushed = {},
                             .dialect = peer.dialect,
                             .lists_watchers = std::ranges::count(can, peer::watchers_capability) > 0,
                             .reads_notices = std::ranges::count(can, peer::notices_capability) > 0};
  if (std::ranges::count(can, peer::settings_capability) > 0)
    settings_.link_up(peer.origin, peer.address, peer.key);
  else
    settings_.link_up_without_digests(peer.origin, peer.address);
  send_settings();
  registry_.notify(core::PeerUp{peer.origin, lasting, peer.address, peer.dialect,
                                std::ranges::count(can, peer::checks_capability) > 0});
}

void Cluster::peer_down(model::Origin origin, net::EndCause cause, const std::string& reason) {
  log_->debug("link down node={} boot={} reason={}", model::node_name(origin.node), origin.boot, reason);
  links_.erase(origin);
  settings_.link_down(origin);
  if (cause == net::EndCause::message_refused) log_clock_refused(origin, reason);
  registry_.notify(core::PeerDown{origin, net::has_left(cause)});
  if (links_.empty()) release(writes_);
}

void Cluster::on_message(model::Origin origin, std::string_view message) {
  if (auto digests = peer::read_setting_digests(message)) return settings_.receive(origin, *std::move(digests));
  auto decoded = peer::decode(message, widest_limits(), registry_.clock_limit());
  if (auto* received = std::get_if<peer::Message>(&decoded)) {
    registry_.notify(core::PeerMessage{origin, std::move(*received)});
  } else if (auto* partly = std::get_if<peer::PartlyUsable>(&decoded)) {
    report_unusable(origin, partly->unusable);
    registry_.notify(core::PeerMessage{origin, std::move(partly->message)});
  } else if (const auto* refused = std::get_if<peer::Refused>(&decoded); refused && refused->clock) {
    refuse_clock(origin, refused->clock);
  } else if (refused) {
    if (counts_.messages_refused++ == 0)
      log_->error(
          "a message of node {} cannot be decoded: {}. Check that the versions of all nodes are compatible. Logged "
          "once; "
          "muster_peer_messages_refused_total counts further ones",
          registry_.address_of(origin.node), refused->problem);
  } else if (auto about_watchers = peer::decode_watchers(message)) {
    if (receive_watchers_) receive_watchers_(origin, *std::move(about_watchers));
  } else if (auto notices = peer::decode_notices(message)) {
    receive(origin, *std::move(notices));
  } else {
    ++counts_.kinds_unknown;
  }
}

void Cluster::report_unusable(const model::Origin& origin, const peer::Unusable& unusable) {
  counts_.records_unusable += unusable.count;
  const auto link = links_.find(origin);
  if (link == links_.end() || std::exchange(link->second.unusable_logged, true)) return;
  log_->error(
      "node {} sent {}. Its other writes are applied. Logged once per link; muster_unusable_records_total counts "
      "further ones",
      registry_.address_of(origin.node), peer::to_string(unusable));
}

void Cluster::refuse_clock(const model::Origin& origin, std::uint64_t clock) {
  ++counts_.clocks_refused;
  const auto ahead_ms = static_cast<core::WallMs>(core::HybridClock::physical_ms({clock, origin})) - Clock::wall_ms();
  const std::string node = registry_.address_of(origin.node);
  const std::string reason = "the clock of node " + node + " is " +
                             std::to_string(ahead_ms / core::HybridClock::ahead_max_ms) + " days ahead of this node's";
  if (logged_refusals_.size() < logged_refusals_max && logged_refusals_.emplace(node, "clock").second)
    log_->error(
        "{}: this node refuses its messages and closes the link. Compare `date` on both machines and correct the wrong "
        "clock. If both are right, that node remembers a time when its clock was wrong: stop it, delete its data "
        "directory and start it again; it gets everything from the others. Logged once; "
        "muster_peer_clocks_refused_total counts further ones",
        reason);
  peers_.refuse(origin, reason);
}

void Cluster::log_clock_refused(const model::Origin& by, const std::string& reason) {
  const std::string node = registry_.address_of(by.node);
  if (logged_refusals_.size() >= logged_refusals_max || !logged_refusals_.emplace(node, "clock").second) return;
  log_->error(
      "node {} refuses the messages of this node and closes the link: {}. Compare `date` on both machines and correct "
      "the "
      "wrong clock; if both are right, see the log of that node. Logged once",
      node, reason);
}

void Cluster::on_flushed(model::Origin origin) {
  const auto place = links_.find(origin);
  if (place == links_.end()) return;
  Link& link = place->second;
  link.slow = false;
  const std::uint64_t flushed = peers_.flushed(origin);
  std::uint64_t write = 0;
  while (!link.unflushed.empty() && link.unflushed.front().number <= flushed) {
    write = link.unflushed.front().write;
    link.unflushed.pop_front();
  }
  if (write) release(write);
}

void Cluster::peer_refused(const std::string& remote, const std::string& reason) {
  log_->debug("peer refused remote={} reason={}", remote, reason);
}

void Cluster::drain(std::chrono::milliseconds deadline, std::function<void()> done) {
  check_timer_.cancel();
  peers_.drain(deadline, std::move(done));
}

}  // namespace muster::app
