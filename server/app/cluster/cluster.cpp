#include "server/app/cluster/cluster.hpp"

#include <algorithm>
#include <memory>
#include <variant>

#include "proto/peer/caller_report.hpp"
#include "proto/peer/decode.hpp"
#include "proto/peer/encode.hpp"
#include "server/app/process/clock.hpp"
#include "server/app/settings/settings_map.hpp"
#include "server/core/base/hybrid_clock.hpp"

namespace muster::app {
namespace {

net::PeerIdentity with_capabilities(net::PeerIdentity identity, bool lasting) {
  if (lasting) {
    identity.capabilities.emplace_back(peer::lasting_capability);
    identity.capabilities.emplace_back(peer::stores_capability);
  }
  for (const std::string& format : model::payload_capabilities()) identity.capabilities.push_back(format);
  return identity;
}

}  // namespace

Cluster::Cluster(boost::asio::io_context& loop, net::PeerIdentity identity, bool lasting, RegistryLoop& registry,
                 Log& log)
    : registry_(registry),
      log_(log),
      peers_(loop, with_capabilities(identity, lasting), {}, *this),
      flush_waits_(loop),
      check_timer_(loop),
      list_(loop, peers_, registry, log, identity.tls) {
  registry_.set_transport(this);
  check_peers();
}

Cluster::~Cluster() {
  registry_.set_transport(nullptr);
}

ClusterCounts Cluster::counts() const {
  ClusterCounts out = counts_;
  out.writes_unflushed = flush_waits_.writes_unflushed();
  return out;
}

void Cluster::check_peers() {
  check_timer_.expires_after(PeerList::check_period);
  check_timer_.async_wait([this](const boost::system::error_code& error) {
    if (error) return;
    for (const std::string& warning : settings_.take_new_warnings(std::chrono::steady_clock::now()))
      log_->warn("{}", warning);
    const net::PeersStatus status = list_.check();
    isolation_.update(status);
    list_.set_isolated(isolation_.isolated());
    link_log_.log_refusals(status.refusals);
    check_peers();
  });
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
    if (linked_peers_.empty()) return;
    const bool write = std::holds_alternative<peer::Changes>(outgoing.message) && !outgoing.to;
    if (outgoing.to && !linked_peers_.contains(*outgoing.to)) continue;
    const auto bytes = std::make_shared<const std::string>(peer::encode(outgoing.message));
    if (write) flush_waits_.begin_write();
    if (outgoing.to) {
      send(*outgoing.to, bytes, false);
    } else {
      for (const model::Origin& origin : linked_peers_) send(origin, bytes, write);
    }
  }
}

void Cluster::send(const model::Origin& to, const net::Message& bytes, bool write) {
  const auto number = peers_.send(to, bytes);
  if (number && write) flush_waits_.note_sent(to, *number);
}

// --- events of the links

void Cluster::peer_up(const net::PeerInfo& peer) {
  const auto has = [&](std::string_view capability) { return std::ranges::count(peer.capabilities, capability) > 0; };
  log_->debug("link up node={} boot={} address={} remote={} version={} dialed={}", model::node_name(peer.origin.node),
              peer.origin.boot, peer.address, peer.remote, peer.version, peer.dialed);
  if (linked_) linked_(peer);
  linked_peers_.insert(peer.origin);
  flush_waits_.link_up(peer.origin);
  data_reports_.link_up(peer.origin);
  notices_.link_up(peer.origin);
  watchers_.link_up(peer.origin);
  releases_.link_up(peer.origin, peer.address, has(peer::facts_capability));
  settings_.link_up(peer.origin, peer.address, peer.key);
  send_settings();
  registry_.notify(
      core::PeerUp{peer.origin, has(peer::lasting_capability), peer.address, has(peer::stores_capability)});
}

void Cluster::peer_down(model::Origin origin, net::EndCause cause, const std::string& reason) {
  log_->debug("link down node={} boot={} reason={}", model::node_name(origin.node), origin.boot, reason);
  linked_peers_.erase(origin);
  flush_waits_.link_down(origin);
  link_log_.link_down(origin);
  data_reports_.link_down(origin);
  notices_.link_down(origin);
  watchers_.link_down(origin);
  releases_.link_down(origin);
  settings_.link_down(origin);
  if (cause == net::EndCause::message_refused) link_log_.log_clock_refused(origin, reason);
  registry_.notify(core::PeerDown{origin, net::has_left(cause)});
  if (linked_peers_.empty()) flush_waits_.release_all();
}

void Cluster::on_message(model::Origin origin, std::string_view message) {
  if (auto digests = peer::read_setting_digests(message)) return settings_.receive(origin, *std::move(digests));
  auto decoded = peer::decode(message, widest_limits(), registry_.clock_limit());
  if (auto* received = std::get_if<peer::Message>(&decoded)) {
    registry_.notify(core::PeerMessage{origin, std::move(*received)});
  } else if (auto* partly = std::get_if<peer::PartlyUsable>(&decoded)) {
    counts_.records_unusable += partly->unusable.count;
    link_log_.log_unusable(origin, partly->unusable);
    registry_.notify(core::PeerMessage{origin, std::move(partly->message)});
  } else if (const auto* refused = std::get_if<peer::Refused>(&decoded); refused && refused->clock) {
    refuse_clock(origin, refused->clock);
  } else if (refused) {
    if (counts_.messages_refused++ == 0)
      log_->error(
          "a message of node {} cannot be decoded: {}. Check that the versions of all nodes are compatible. Logged "
          "once; muster_peer_messages_refused_total counts further ones",
          registry_.address_of(origin.node), refused->problem);
  } else if (auto about_watchers = peer::decode_watchers(message)) {
    watchers_.receive(origin, *std::move(about_watchers));
  } else if (const auto report = peer::decode_data_report(message)) {
    data_reports_.receive(origin, *report);
  } else if (auto notices = peer::decode_notices(message)) {
    notices_.receive(origin, *std::move(notices));
  } else if (const auto of_caller = peer::decode_caller_report(message)) {
    releases_.receive(*of_caller);
  } else {
    ++counts_.kinds_unknown;
  }
}

void Cluster::refuse_clock(const model::Origin& origin, std::uint64_t clock) {
  ++counts_.clocks_refused;
  const auto ahead_ms = static_cast<core::WallMs>(core::time_of({clock, origin})) - Clock::wall_ms();
  const std::string node = registry_.address_of(origin.node);
  const std::string reason = "the clock of node " + node + " is " +
                             std::to_string(ahead_ms / core::HybridClock::day_ms) + " days ahead of this node's";
  link_log_.log_clock_ahead(node, reason);
  peers_.refuse(origin, reason);
}

void Cluster::peer_refused(const std::string& remote, const std::string& reason) {
  log_->debug("peer refused remote={} reason={}", remote, reason);
}

void Cluster::drain(std::chrono::milliseconds deadline, std::function<void()> done) {
  check_timer_.cancel();
  peers_.drain(deadline, std::move(done));
}

}  // namespace muster::app
