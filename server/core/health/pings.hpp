#pragma once

#include <map>
#include <string>

#include "server/core/health/checks.hpp"

namespace muster::core {

/// Watches the hosts that have registered an instance without a lease, as Consul's agents watch each other. Such a host
/// may keep no connection to a node, its next check may be far off, and an unchecked instance has none.
///
/// One node *pings* each host every three seconds, and twice a second once a ping is lost. A ping makes the host's
/// kernel answer, and does not touch the instance. After three lost pings, the instances at that address get a signal
/// of silence. Where a firewall blocks pings, that signal comes once, and their first probe ends it. An unchecked
/// instance that had answered gets it again, ever more rarely. It stays UP while its host answers, even without its
/// process.
class Pings : NodePart {
 public:
  Pings(const NodePart& node, Prober& prober, Ports& ports, Suspects& suspects, const Checks& checks)
      : NodePart(node), prober_(prober), ports_(ports), suspects_(suspects), checks_(checks) {}

  /// Call it after the record of a checked instance was written.
  void written(Slot& slot);
  void note(const ProbeOutcome& outcome);
  void pass_time();

 private:
  struct Host {
    unsigned lost = 0;  ///< pings in a row
    Monotonic silent_since{0};
    bool has_unreached = true;  ///< it may have unchecked instances for which no ping has been answered
  };

  Prober& prober_;
  Ports& ports_;
  Suspects& suspects_;
  const Checks& checks_;
  std::map<std::string, Host> hosts_;            ///< by address
  std::multimap<Monotonic, std::string> turns_;  ///< of each host, unless its ping is under way
};

}  // namespace muster::core
