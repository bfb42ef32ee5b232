#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "config/settings.hpp"
#include "server/app/cluster/data_reports.hpp"
#include "server/app/cluster/flush_waits.hpp"
#include "server/app/cluster/isolation.hpp"
#include "server/app/cluster/link_log.hpp"
#include "server/app/cluster/notice_exchange.hpp"
#include "server/app/cluster/peer_list.hpp"
#include "server/app/cluster/release_links.hpp"
#include "server/app/cluster/settings_comparison.hpp"
#include "server/app/cluster/watcher_links.hpp"
#include "server/app/process/log.hpp"
#include "server/app/registry/registry_loop.hpp"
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

/// Connects the core to the links with other nodes. Encodes outgoing messages, each once for all links.
/// Decodes incoming ones, and passes each to the part that it concerns. Call every member on the registry loop.
class Cluster final : public net::Peers::Owner, public PeerTransport {
 public:
  /// `registry` must outlive this object. `lasting` is true if this node has a data directory. Throws
  /// std::invalid_argument if `identity` is not valid.
  Cluster(boost::asio::io_context& loop, net::PeerIdentity identity, bool lasting, RegistryLoop& registry, Log& log);
  ~Cluster();

  net::Peers& peers() { return peers_; }
  const net::Peers& peers() const { return peers_; }
  PeerList& list() { return list_; }
  const PeerList& list() const { return list_; }
  Isolation& isolation() { return isolation_; }
  DataReports& data_reports() { return data_reports_; }
  NoticeExchange& notices() { return notices_; }
  WatcherLinks& watchers() { return watchers_; }
  ReleaseLinks& releases() { return releases_; }

  using PeerObserver = std::function<void(const net::PeerInfo&)>;
  /// `linked` is called for each new link, before any message of it, and `barred` for each that cluster.allow refuses.
  void observe_peers(PeerObserver linked, PeerObserver barred) {
    linked_ = std::move(linked);
    barred_ = std::move(barred);
  }
  /// Sets what this node compares with its peers: see SettingsComparison::set_own().
  void share_settings(const config::Settings& settings, const api::Tokens* tokens);
  const SettingsComparison& settings() const { return settings_; }
  bool linked() const { return !linked_peers_.empty(); }
  void drain(std::chrono::milliseconds deadline, std::function<void()> done);

  api::eureka::Replicas replicas(const std::string& scheme) const {
    return replicas_of(peers_.status().addresses, scheme);
  }
  ClusterCounts counts() const;

  // PeerTransport
  void send(std::vector<core::Outgoing> messages) override;
  void on_flushed(std::function<void()> done) override { flush_waits_.wait(std::move(done)); }

 private:
  // net::Peers::Owner
  void peer_up(const net::PeerInfo& peer) override;
  void peer_barred(const net::PeerInfo& peer) override {
    if (barred_) barred_(peer);
  }
  void peer_down(model::Origin origin, net::EndCause cause, const std::string& reason) override;
  void on_message(model::Origin origin, std::string_view message) override;
  void on_flushed(model::Origin origin) override { flush_waits_.note_flushed(origin, peers_.flushed(origin)); }
  void peer_refused(const std::string& remote, const std::string& reason) override;

  void refuse_clock(const model::Origin& origin, std::uint64_t clock);
  void send(const model::Origin& to, const net::Message& bytes, bool write);
  void send_settings();
  void check_peers();

  RegistryLoop& registry_;
  Log& log_;
  net::Peers peers_;
  std::set<model::Origin> linked_peers_;
  FlushWaits flush_waits_;
  boost::asio::steady_timer check_timer_;
  PeerList list_;
  Isolation isolation_{list_, registry_, log_};
  LinkLog link_log_{registry_, log_};
  DataReports data_reports_{peers_};
  NoticeExchange notices_{peers_, registry_};
  WatcherLinks watchers_{peers_, list_, registry_};
  ReleaseLinks releases_{peers_};
  SettingsComparison settings_;
  ClusterCounts counts_;
  PeerObserver linked_;
  PeerObserver barred_;
};

}  // namespace muster::app
