#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/cluster/callers/route.hpp"

namespace muster::sim::callers {

/// How nodes learn that an instance lives. A check has the interval of the lease terms, and a TTL their duration.
enum class Health : std::uint8_t { lease, check, ttl };

class Instance;

struct InstanceOptions {
  Host host;
  std::string service;  ///< if empty, it only listens, and registers nothing
  Manner manner = Manner::eureka;
  std::vector<std::size_t> order;  ///< the nodes that it knows
  model::LeaseTerms lease;
  bool names_zone = true;
  bool behind_nat = false;  ///< nodes see another address than the one that it registers
  Health health = Health::lease;
  std::optional<model::Check> check = {};  ///< for Health::check, in place of the usual one
  const Instance* server = nullptr;        ///< it registers the address and port of this one, and has none of its own
  bool registers_once = false;             ///< a third party does that, and does not notice a restart
  bool backs_off = false;  ///< it doubles its interval after each request that has timed out, as Spring does
};

/// A program that serves on a port, and keeps itself registered. Its id is the number of its host. Faults may overlap:
/// it runs again when the last one has ended.
class Instance {
 public:
  Instance(Nodes& nodes, InstanceOptions options, Random random);

  /// Starts a new process: at first, and once for each kill().
  void start();
  void kill();
  void freeze();  ///< its port stays open
  void thaw();
  void leave();  ///< cancels its registration, and ends for good
  /// From now on it closes its connections a second after each request, unless it uses gRPC.
  void close_idle_connections() { closes_idle_ = options_.manner != Manner::nacos_grpc; }
  void close_connections() { route_.close_all(); }
  /// Its port refuses for this time, although it registers and renews.
  void open_port_after(Time delay) { port_opens_ = nodes_.now() + delay; }

  /// Probes time out, although checks pass, which wait longer.
  bool is_too_far_for_probes = false;

  const InstanceOptions& options() const { return options_; }
  const Host& host() const { return options_.host; }
  /// The instance whose port it has registered.
  const Instance& server() const { return options_.server != nullptr ? *options_.server : *this; }
  bool listens() const { return kills_ == 0 && nodes_.now() >= port_opens_; }
  bool serves() const { return responds() && server().responds(); }

 private:
  bool responds() const { return listens() && freezes_ == 0; }
  void act();
  void act_after(Time delay);
  Time pause_after(bool served);
  core::Register registration() const;
  Response enrol(std::size_t node);
  Response renew(std::size_t node);
  Response pass_ttl(std::size_t node);
  bool is_sent_away(std::size_t node);
  std::optional<core::Outcome> ask(std::size_t node, core::Command command);
  Response response_of(std::size_t node, const std::optional<core::Outcome>& outcome);

  Nodes& nodes_;
  InstanceOptions options_;
  core::Key key_;
  Random random_;
  Route route_;
  unsigned kills_ = 1;
  unsigned freezes_ = 0;
  std::uint64_t plan_ = 0;     ///< the number of the latest timer; earlier timers are ignored
  core::WallMs dated_ms_ = 0;  ///< the incarnation, or Eureka's dirty timestamp
  Time port_opens_{0};
  int backoff_ = 1;  ///< in intervals
  bool closes_idle_ = false;
  bool registered_ = false;
  std::uint64_t registered_over_ = 0;  ///< a connection
};

}  // namespace muster::sim::callers
