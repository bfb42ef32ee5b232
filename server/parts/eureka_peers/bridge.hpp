#pragma once

#include <cstdint>
#include <list>
#include <set>
#include <string>

#include "server/parts/eureka_peers/forwarder.hpp"
#include "server/parts/eureka_peers/list_reader.hpp"
#include "server/parts/eureka_peers/sender.hpp"

namespace muster::parts::eureka_peers {

/// Makes this node a peer of the Java servers in `eureka.peers`. It sends them what its own clients do, and lets the
/// Eureka API accept their batches. bridge_report.cpp has what operators see.
class Bridge final : public Part, public api::eureka::JavaServers {
 public:
  static PartKind kind();

  explicit Bridge(const Surroundings& surroundings);
  ~Bridge() override;
  Bridge(const Bridge&) = delete;
  Bridge& operator=(const Bridge&) = delete;

  void configure(const config::Settings& all) override;
  void drain(std::chrono::milliseconds deadline, std::function<void()> done) override;
  core::Import import() const override;
  void describe(v1::JsonWriter& out) const override;
  std::vector<Metric> metrics() const override;
  std::vector<std::string> warnings() const override;
  std::vector<peer::Fault> faults() const override;

 private:
  struct Peer {
    Peer(Bridge& bridge, ServiceUrl its_url);
    bool has_address(std::string_view address) const;
    std::vector<std::string> warnings() const;

    ServiceUrl url;
    Sender sender;
    ListReader list;
    bool has_sent_batch = false;
  };
  /// Where the instances of the cluster renew.
  struct Usage {
    std::vector<core::GatewayInstances> by_peer;  ///< in the order of `peers_`
    std::vector<bool> in_use;
    std::vector<core::GatewayInstances> others;
  };

  std::string name_of(const std::string& address, std::string_view announced) override;
  bool is_server(std::string_view payload) const override;
  void on_lost_override(const core::Key& key) override;
  void on_batch(const std::string& sender, std::size_t entries, std::size_t unreadable) override;
  void on_response(Peer& peer);
  void on_progress();
  void end_drain();
  bool is_listed(std::string_view address) const;
  Usage usage() const;

  const Surroundings& surroundings_;
  std::list<Peer> peers_;
  Authorities authorities_;
  core::Import reported_import_ = core::Import::pending;
  std::set<std::string> logged_strangers_;
  std::uint64_t received_ = 0;
  std::uint64_t unreadable_ = 0;
  net::Alarm drain_alarm_;
  std::function<void()> drained_;
  Forwarder forwarder_;
};

}  // namespace muster::parts::eureka_peers
