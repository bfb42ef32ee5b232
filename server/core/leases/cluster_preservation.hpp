#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "server/core/base/outbox.hpp"
#include "server/core/cluster/membership.hpp"
#include "server/core/cluster/node_names.hpp"
#include "server/core/leases/self_preservation.hpp"
#include "server/core/values/events.hpp"

namespace muster::core {

/// Shows and releases the preservations of all nodes, so that an operator may ask any of them. Each node reports its
/// own preservations to the others within a second of a change, and every ten seconds. A release is forwarded to every
/// node that preserves the scope. The operator gets the response once the reports of these nodes show that the
/// preservation ends. Times are running time.
class ClusterPreservation {
 public:
  static constexpr Monotonic change_period{1'000'000};
  static constexpr Monotonic report_period{10'000'000};
  /// How long a release waits for the other nodes.
  static constexpr Monotonic release_patience{2'000'000};

  /// The references must outlive this object. Replies, and what happened at other nodes, are added to `effects`.
  ClusterPreservation(std::uint64_t self, SelfPreservation& own, const Membership& membership, const NodeNames& names,
                      Outbox& outbox, Effects& effects)
      : self_(self), own_(own), membership_(membership), names_(names), outbox_(outbox), effects_(effects) {}

  /// Sends the first report on a new link, which also has the addresses of all nodes.
  void send_first_report(const model::Origin& peer, Now now);
  void receive(const model::Origin& peer, peer::Report report);
  /// Call it when a peer forwards a release that an operator sent to it.
  void receive(const peer::Release& message, Now now);
  void pass_time(Now now);

  /// Ends a preservation at all nodes. Outcome::unanswered names the nodes that have not confirmed it yet. If there are
  /// any, pass the outcome to await().
  Outcome release(const ReleasePreservation& command, const std::string& by, Now now);
  /// Answers the request once all nodes have confirmed it, or after release_patience.
  void await(RequestId id, Outcome outcome);

  SelfPreservationView view(bool enabled, Now now) const;
  /// Returns the preservation as operators see it: nodes are named by their addresses.
  Preservation for_display(Preservation preservation, std::uint64_t node) const;

 private:
  struct Release {
    RequestId id = 0;
    ScopeKind kind = ScopeKind::all;
    std::string name;
    std::set<std::uint64_t> waits_for;
    Monotonic deadline{0};
    Outcome outcome;
  };

  std::vector<Preservation> own_report(Now now) const;
  std::vector<std::string> names_of(const std::set<std::uint64_t>& nodes) const;
  void confirm(std::uint64_t node, const std::vector<Preservation>& preservations);
  /// Answers the releases that `done` accepts.
  template <class Done>
  void reply_if(Done&& done);

  std::uint64_t self_;
  SelfPreservation& own_;
  const Membership& membership_;
  const NodeNames& names_;
  Outbox& outbox_;
  Effects& effects_;
  /// Preservations by node; outdated if the node has no link.
  std::map<std::uint64_t, std::vector<Preservation>> reported_;
  std::vector<Preservation> last_report_;  ///< the last report that was sent to all nodes
  Monotonic next_check_{0};
  Monotonic next_report_{0};
  Release begun_;  ///< the release that release() began last
  std::vector<Release> releases_;
};

}  // namespace muster::core
