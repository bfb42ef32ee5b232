#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "server/core/health/suspects.hpp"

namespace muster::core {

/// An instance that is overdue or a suspect, with what the node knows about it.
struct Examined {
  Slot* slot = nullptr;
  Observations seen;
  ProbeStatus probes;
  Monotonic interval{0};  ///< of its heartbeats or checks
  bool is_overdue = false;
};

/// Counts how much of each service and of the registry is failing. If most seems dead at once, the fault may lie in the
/// network of the nodes. Every rule that hides asks this class, and no other reads a threshold for that. It counts the
/// instances that are UP or presumed dead, without those that were found dead earlier.
///
/// **Before a heartbeat is missing, the threshold is one half.** Instances without a signal say nothing about the
/// network, so the node probes a *sample* of 16 of them. It leaves out reserves, and ports that it has never reached.
///
/// * Silence hides only while half of the service responds, and at most half of the registry fails.
/// * A refusal waits for half of the service only if that has `instances_min` (10) instances at as many addresses. A
///   smaller one may well crash as a whole. But a refusal that a node finds at its start waits at any size. A node
///   without peers stops waiting for such a refusal once it has probed all instances.
/// * Every refusal waits while most of the registry is failing, if that affects at least three services.
/// * No refusal waits once the heartbeat is late. Recorded crashes leave the service's count.
///
/// **For overdue instances, the threshold is the floor.** A service *fails open* if none of its instances serves. It
/// also does so if at least `failing_min` (5) fail together, and less than `floor_percent` (50) serve, of the service
/// or of the whole registry. When that ends, all are probed again before any is hidden. If some have returned, the rest
/// get two more intervals, so that the first do not get all calls.
class Census : NodePart {
 public:
  struct Count {
    std::size_t all = 0;
    std::size_t overdue = 0;       ///< and without an open port
    std::size_t undecided = 0;     ///< overdue, but the first probes have no result yet
    std::size_t unresponsive = 0;  ///< their probes fail
    std::size_t crashed = 0;       ///< within the last interval; these are not among `all`
  };
  struct OfService {
    Count count;
    Majority majority = Majority::unknown;  ///< by the sample
    Monotonic sampled = never;              ///< when that began
    std::size_t left_out = 0;               ///< instances that no sample can have
    bool is_short = false, may_be_short = false;
    bool has_improved = false;  ///< since the last review, so all its instances should be probed again
  };

  Census(const NodePart& node, Prober& prober, const Ports& ports, const Suspects& suspects)
      : NodePart(node), prober_(prober), ports_(ports), suspects_(suspects) {}

  /// Begins a review. Each element has the instances of one service.
  void count_registry(std::span<const std::vector<Examined>> services);
  OfService count_service(std::span<const Examined> instances);
  Surroundings surroundings(const Examined& instance, const OfService& service) const;
  void note(const ProbeOutcome& outcome);
  /// Whether this node has probed the whole registry since its start.
  void set_has_probed_all(bool has) { has_probed_all_ = has; }

  /// Whether so many failures may have a common cause.
  bool are_many(std::size_t failing) const { return failing >= rules_.failing_min; }
  bool are_most(std::size_t failing, std::size_t all) const { return are_many(failing) && 2 * failing > all; }
  /// Whether the service has an instance that serves, beside so many of those that do.
  bool has_others_serving(const Service& service, std::size_t beside) const;
  /// For how long a service fails open for instances that have no lease to run out.
  Monotonic failing_open_max() const;

 private:
  enum class Response : std::uint8_t { pending, accepted, none };
  struct Member {
    std::uint64_t key_hash = 0;
    Response response = Response::pending;
    unsigned timeouts = 0;
  };
  struct Sample {
    std::vector<Member> members;
    Monotonic began = never, used = never;
    std::uint64_t revision = 0;  ///< of the service
    std::size_t left_out = 0;    ///< instances that no sample can have
    bool is_repetition = false;  ///< no verdict waits for it
  };

  Count count(std::span<const Examined> instances, std::size_t listed) const;
  bool is_below_floor(std::size_t failing, std::size_t all) const;
  bool can_hide_early(const Count& count) const;
  bool needs_majority(const Examined& instance, std::size_t size) const;
  FailOpen fail_open_after(const Shortage& shortage, const Count& now, Monotonic interval) const;
  void take_sample(const Service& service, Monotonic wanted_since, OfService& out);
  void draw(const Service& service, Sample& sample);
  Majority evaluate(const Sample& sample, const Count& count);
  bool may_be_sampled(const Slot* slot) const;

  const SelfPreservationSettings& rules_ = settings_.self_preservation;
  Prober& prober_;
  const Ports& ports_;
  const Suspects& suspects_;
  Count registry_;
  Shortage registry_shortage_;
  bool is_registry_firewalled_ = false;
  bool has_probed_all_ = false;
  std::map<std::string, Sample, std::less<>> samples_;  ///< by service
  Monotonic this_review_ = never, last_review_ = never;
};

}  // namespace muster::core
