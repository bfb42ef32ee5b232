#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "config/settings.hpp"
#include "proto/peer/decode.hpp"
#include "proto/peer/notices.hpp"
#include "server/api/eureka/status_page.hpp"
#include "server/app/cluster/settings_comparison.hpp"
#include "server/app/cluster/watchers_document.hpp"
#include "server/app/process/log.hpp"
#include "server/app/registry/registry_loop.hpp"
#include "server/app/settings/peers_file_watch.hpp"
#include "server/core/cluster/send_away.hpp"
#include "server/net/peers/peers.hpp"

namespace muster::app {

/// Counts since start, for /metrics.
struct ClusterCounts {
  std::uint64_t messages_refused = 0;  ///< messages of peers that could not be decoded
  std::uint64_t records_unusable = 0;  ///< records that were left out of messages of peers
  std::uint64_t clocks_refused = 0;    ///< messages of peers whose clock was too far ahead
  std::uint64_t kinds_unknown = 0;     ///< messages of kinds that only later versions know
  std::uint64_t writes_unflushed = 0;  ///< writes answered before the socket of any peer had accepted them
};

/// Estimates how many other nodes the list names. A node that has answered counts once, however many addresses it has.
/// An address where no node has answered counts as one node. If a name has IPv4 and IPv6 addresses and nodes answer
/// only on one family, the addresses of the other family do not count. Discovered addresses count if a node has
/// answered there. Names that share their addresses may lead through a proxy, so each counts as a node, except the name
/// in `own_url`.
std::size_t expected_nodes(const std::vector<net::PeerAddressStatus>& addresses,
                           const std::vector<net::PeerEndpointStatus>& discovered = {},
                           const std::string& own_url = {});

/// Like expected_nodes(), but without the addresses that refuse connections.
std::size_t nodes_that_may_run(net::PeersStatus status, const std::string& own_url = {});

/// If this node and a listed node refuse each other until an operator changes their settings, returns the other node's
/// address and the reason. Otherwise returns an empty text. It does not count if this node uses a name or a balancer,
/// and the other node refuses it only because it is not in its list. Such names often lead only to ready nodes, so the
/// other node will find this one when it is ready.
std::string refused_for_good(const std::vector<net::PeerAddressStatus>& addresses);

/// Whether the list has entries and all of them lead to this node itself.
bool leads_to_ourselves_alone(const std::vector<net::PeerAddressStatus>& addresses);

/// The replicas that Eureka's status page shows: each address of the list once, without this node. A name with several
/// addresses becomes one replica per address.
api::eureka::Replicas replicas_of(const std::vector<net::PeerAddressStatus>& addresses,
                                  const std::string& scheme = "http");

/// `cluster.advertise_url` in the form in which clients compare URLs.
std::string advertised_url(const config::Cluster& settings);

/// Connects the core to the links with other nodes. Encodes outgoing messages, each once for all links of a dialect,
/// and decodes incoming ones. Reports when a write has been flushed to a peer's socket. Updates the list of peers when
/// the configuration or `cluster.peers_file` changes. Call every member on the registry loop.
class Cluster final : public net::Peers::Owner, public PeerTransport {
 public:
  /// The longest time that a client waits for its write to be flushed to a peer's socket.
  static constexpr std::chrono::milliseconds flush_patience{20};

  /// `registry` must outlive this object. `lasting` is true if this node has a data directory. Throws
  /// std::invalid_argument if `identity` is not valid.
  Cluster(boost::asio::io_context& loop, net::PeerIdentity identity, bool lasting, RegistryLoop& registry, Log& log);
  ~Cluster();

  net::Peers& peers() { return peers_; }
  /// Replaces the list of peers. Reads `cluster.peers_file` now and whenever it changes.
  void configure(const config::Cluster& settings);
  /// Sets what this node compares with its peers: see SettingsComparison::set_own().
  void share_settings(const config::Settings& settings, const api::Tokens* tokens);
  const SettingsComparison& settings() const { return settings_; }
  /// Sets the function to call when expected() or refused() has changed.
  void on_expected(std::function<void()> changed) { expected_changed_ = std::move(changed); }
  /// Sets a function to call with `true` when this node becomes isolated, and with `false` when that ends. A node is
  /// isolated if less than half of the other nodes have been reachable for three seconds.
  void on_isolated(std::function<void(bool)> changed) { isolated_changed_ = std::move(changed); }
  /// Keeps `rule` informed of whether this node is cut off. It must outlive this object.
  void inform(core::SendAway& rule) { send_away_ = &rule; }
  /// The number of other nodes: see expected_nodes().
  std::size_t expected() const { return expected_.value_or(0); }
  /// See refused_for_good().
  const std::string& refused() const { return refused_; }
  bool alone() const { return addresses_.empty(); }
  bool linked() const { return !links_.empty(); }
  void drain(std::chrono::milliseconds deadline, std::function<void()> done);

  api::eureka::Replicas replicas(const std::string& scheme) const {
    return replicas_of(peers_.status().addresses, scheme);
  }
  const ClusterCounts& counts() const { return counts_; }

  /// The other nodes that may have watchers, and whether they can be asked: see WatcherCensus::Sources.
  std::vector<NodeWatchers> nodes_with_watchers() const;
  /// Drops the message if the link is busy, so that replication never loses its link to it.
  void send_about_watchers(const model::Origin& to, std::string message);
  using WatchersReceiver = std::function<void(const model::Origin& from, peer::WatchersMessage message)>;
  void on_watchers(WatchersReceiver receive) { receive_watchers_ = std::move(receive); }

  /// Sends them to each peer that lacks them. Call it often, since a new or busy link gets them at a later call.
  void send_notices(bool changed, const std::function<peer::Notices()>& notices);
  using NoticesReceiver = std::function<void(const peer::Notices&)>;
  void on_notices(NoticesReceiver receiver) { receive_notices_ = std::move(receiver); }
  std::map<model::Origin, std::vector<peer::Fault>> faults_of_peers() const;
  /// The addresses of the linked nodes whose release knows no notices.
  std::vector<std::string> peers_without_notices() const;

  // PeerTransport
  void send(std::vector<core::Outgoing> messages) override;
  void on_flushed(std::function<void()> done) override;

 private:
  struct Sent {
    std::uint64_t number;  ///< number of the message within its link
    std::uint64_t write;   ///< the value of writes_ when the message was sent
  };
  struct Link {
    std::deque<Sent> unflushed;
    /// A client has waited for this link in vain. No client waits for it again until it accepts data.
    bool slow = false;
    peer::Dialect dialect = peer::Dialect::extensible;
    bool lists_watchers = false;
    bool reads_notices = false;
    bool notices_due = true;
    std::vector<peer::Fault> faults = {};  ///< as the peer has reported them
    bool withheld_logged = false;
    bool unusable_logged = false;
  };
  struct Waiting {
    std::uint64_t write;
    std::chrono::steady_clock::time_point until;
    std::function<void()> done;
  };

  // net::Peers::Owner
  void peer_up(const net::PeerInfo& peer) override;
  void peer_down(model::Origin origin, net::EndCause cause, const std::string& reason) override;
  void on_message(model::Origin origin, std::string_view message) override;
  void on_flushed(model::Origin origin) override;
  void peer_refused(const std::string& remote, const std::string& reason) override;

  void receive(const model::Origin& from, peer::Notices notices);
  void report_unusable(const model::Origin& origin, const peer::Unusable& unusable);
  void refuse_clock(const model::Origin& origin, std::uint64_t clock);
  /// Logs that a peer refused the clock of this node, once for each peer. Logs nothing if refuse_clock() has already
  /// done so.
  void log_clock_refused(const model::Origin& by, const std::string& reason);
  void send(const model::Origin& to, Link& link, const net::Message& bytes, bool write);
  bool has_writable_peer() const;
  void release(std::uint64_t write);
  void await_deadline();
  void check_peers();
  void log_isolation();
  void update_send_away(const net::PeersStatus& status);
  void log_withheld();
  void log_refusals(const std::vector<net::PeerRefusalStatus>& refusals);
  void log_self_reference(const net::PeersStatus& status);
  void apply_list(bool keep_links);
  void dismiss_removed_peers();
  void send_settings();
  void count_expected(const net::PeersStatus& status);

  boost::asio::io_context& loop_;
  RegistryLoop& registry_;
  Log& log_;
  net::Peers peers_;
  std::map<model::Origin, Link> links_;
  std::uint64_t writes_ = 0;
  std::deque<Waiting> waiting_;  ///< ordered by write, and so by deadline
  boost::asio::steady_timer deadline_;
  bool deadline_set_ = false;
  boost::asio::steady_timer check_timer_;
  std::vector<std::string> configured_;  ///< cluster.peers
  PeersFileWatch file_;
  std::vector<std::string> addresses_;
  bool links_kept_ = false;                  ///< links to nodes that the file no longer lists stay until it has settled
  std::optional<unsigned> list_changed_at_;  ///< in checks; none once dismiss_removed_peers() is done
  SettingsComparison settings_;
  std::optional<std::size_t> expected_;  ///< none if they have not been counted yet
  std::string refused_;
  std::string own_url_;  ///< see advertised_url()
  unsigned checks_ = 0;
  bool isolated_ = false;
  core::SendAway* send_away_ = nullptr;
  bool sending_away_logged_ = false;                               ///< in this isolation
  std::set<std::pair<std::string, std::string>> logged_refusals_;  ///< addresses and reasons
  unsigned self_reference_checks_ = 0;  ///< consecutive checks at which the list led only to this node
  std::function<void()> expected_changed_;
  std::function<void(bool)> isolated_changed_;
  WatchersReceiver receive_watchers_;
  NoticesReceiver receive_notices_;
  ClusterCounts counts_;
};

}  // namespace muster::app
