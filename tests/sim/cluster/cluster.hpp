#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/cluster/machine.hpp"
#include "tests/sim/random.hpp"

namespace muster::sim {

/// How messages between machines travel. Like a TCP connection, a link stays up while both ends respond. After a
/// silence it is closed, and messages that are still on the way are lost. Unlike with TCP, an open link may also lose,
/// repeat and reorder messages.
struct WireOptions {
  Time delay_min = 200us;
  Time delay_max = 3ms;
  unsigned loss_permille = 0;
  unsigned duplicate_permille = 0;
  Time gives_up_after = 3s;
};

struct ClusterOptions {
  std::uint64_t seed = 1;
  std::size_t machines = 3;
  core::Settings settings;
  WireOptions wire;
  std::int64_t drift_ppm_max = 0;
  Time snapshot_period{0};  ///< zero if machines save no snapshots
  bool lasting = true;      ///< machines report that they have a data directory
  bool addresses = false;   ///< machines report the address at which they serve
};

/// The number of messages sent, by kind (the index in peer::Message).
struct Traffic {
  std::map<std::size_t, std::uint64_t> messages, bytes;

  std::uint64_t all_messages() const;
  std::uint64_t all_bytes() const;
  template <class Kind>
  std::uint64_t messages_of() const {
    const auto place = messages.find(peer::Message(Kind{}).index());
    return place == messages.end() ? 0 : place->second;
  }
  template <class Kind>
  std::uint64_t bytes_of() const {
    const auto place = bytes.find(peer::Message(Kind{}).index());
    return place == bytes.end() ? 0 : place->second;
  }
};

/// Several nodes and the network between them, in virtual time. Every message is encoded and decoded on its way, as
/// between real processes. The options alone decide a run.
class Cluster {
 public:
  explicit Cluster(ClusterOptions options);

  /// The number of machines ever created. A removed machine keeps its index.
  std::size_t size() const { return machines_.size(); }
  Machine& machine(std::size_t index) { return *machines_[index]; }
  core::Node& node(std::size_t index) { return machines_[index]->node(); }
  bool left(std::size_t index) const { return left_.contains(index); }
  std::vector<std::size_t> members() const;  ///< machines that have not been removed

  void run_for(Time span) { schedule_.run_until(schedule_.now() + span); }
  Time now() const { return schedule_.now(); }
  Schedule& schedule() { return schedule_; }
  Random& random() { return random_; }

  /// Drops all messages from one machine to another.
  void cut(std::size_t from, std::size_t to) { cut_.emplace(from, to); }
  void cut_both(std::size_t a, std::size_t b) { cut(a, b), cut(b, a); }
  void heal(std::size_t from, std::size_t to) { cut_.erase({from, to}); }
  /// A larger message from one machine to another stalls their link, as when a tunnel drops full packets.
  void limit_size(std::size_t from, std::size_t to, std::size_t bytes_max) { size_limits_[{from, to}] = bytes_max; }
  void heal_all() { cut_.clear(), slow_.clear(), size_limits_.clear(); }
  /// Delays all messages from one machine to another by this much.
  void slow(std::size_t from, std::size_t to, Time by) { slow_[{from, to}] = by; }
  void set_wire(WireOptions wire) { options_.wire = wire; }
  const WireOptions& wire() const { return options_.wire; }

  /// Sends a message that the machine's node would not send.
  void send_forged(std::size_t from, std::size_t to, const peer::Message& message);
  /// The number of links that ended because the clock of one side was too far ahead.
  std::size_t clocks_refused() const { return clocks_refused_; }
  /// Cuts the machine's power. Messages that its sockets had accepted are then lost. If only the process is killed,
  /// they still arrive.
  void power_off(std::size_t index);
  /// A new machine joins; all others are notified of the new size.
  std::size_t add();
  void remove(std::size_t index);  ///< The machine never returns.

  /// Whether the link is up. Messages sent on it from now on arrive if both ends stay alive.
  bool reaches(std::size_t from, std::size_t to);
  /// The time since which the link has worked in both directions without a fault. Empty if it does not work now.
  std::optional<Time> sound_since(std::size_t a, std::size_t b);

  /// Whether nodes forget tombstones early, each at its own time. They then list the same instances, but may have
  /// different tombstones.
  bool forgets() const {
    return !left_.empty() || options_.settings.limits.tombstones < core::CoreLimits{}.tombstones ||
           options_.settings.tombstone_retention < core::Settings{}.tombstone_retention;
  }

  /// The number of evictions of expired leases, by all nodes in all boots.
  std::size_t evictions() const;
  const Traffic& sent() const { return sent_; }
  const Traffic& sent(std::size_t from, std::size_t to) { return sent_by_link_[{from, to}]; }

 private:
  struct Link {
    bool up = false;
    std::uint64_t number = 0;  ///< grows when the link closes or opens; messages with an old number are lost
    Time silent_since{0};
    bool silent = false;
    bool closing = false;  ///< one end has died; messages that its socket had accepted still arrive
    Time closes{0};
    std::optional<Time> sound_since;
    model::Origin ends[2];
    bool stalled = false;
  };
  using Direction = std::pair<std::size_t, std::size_t>;
  using Bytes = std::shared_ptr<const std::string>;

  Machine& create();
  void count_peers();
  void watch_links();
  void watch(std::size_t a, std::size_t b);
  void close(Link& link, Machine& left, Machine& right);
  void post(Machine& from, const core::Outgoing& message);
  void send(std::size_t from, std::size_t to, std::size_t kind, const Bytes& bytes);
  void carry(std::size_t from, std::size_t to, std::uint64_t link, const Bytes& bytes);
  Time slowness(std::size_t from, std::size_t to) const;
  Link& link(std::size_t a, std::size_t b) { return links_[std::minmax(a, b)]; }

  ClusterOptions options_;
  Random random_;
  Schedule schedule_;
  std::vector<std::unique_ptr<Machine>> machines_;
  std::set<std::size_t> left_;
  std::map<Direction, Link> links_;
  std::set<Direction> cut_;
  std::map<Direction, Time> slow_;
  std::map<Direction, std::size_t> size_limits_;
  std::size_t clocks_refused_ = 0;
  Traffic sent_;
  std::map<Direction, Traffic> sent_by_link_;
};

}  // namespace muster::sim
