#pragma once

#include <cstdint>

#include "server/core/catalog/port_record.hpp"
#include "server/core/values/evidence.hpp"

namespace muster::core {

/// What shows that an instance lives. A TTL is a check.
enum class Monitor : std::uint8_t { lease, check, none, unknown_check };

/// How that is going. The order is from good to bad.
enum class Condition : std::uint8_t {
  pending,  ///< the check has had no result yet
  on_time,
  late,     ///< a renewal, a report or a response is missing
  expired,  ///< and the lease is only preserved
  missing,  ///< for long enough to hide the instance, whose port is closed too
  failed,   ///< the nodes have recorded a crash, or the failure of a check
};

/// What probes have shown, however the lease or the check is going. See suspect.hpp.
enum class Finding : std::uint8_t {
  none,
  refused,       ///< the port refuses this node and a peer
  departed,      ///< the client has ended a kept connection and has not returned, and its port is not known to be open
  silent,        ///< no node has got a response for `crash_detection.silence`
  still_silent,  ///< it was hidden for that, here or at a peer, and has not responded since
};

/// What a node knows about one instance.
struct Observations {
  Monitor monitor = Monitor::lease;
  Condition condition = Condition::on_time;
  Port port = Port::unknown;
  Finding finding = Finding::none;
  Succession succession = Succession::none;
  bool was_found_dead = false;    ///< while others worked, and it has not responded since
  bool misses_heartbeat = false;  ///< and this node would have heard of one, since no other node is its home
};

/// Whether a service fails open: then the fault may lie between the nodes and the instances.
enum class FailOpen : std::uint8_t {
  no,
  too_many_fail,  ///< together; those that were found dead earlier do not count
  none_serves,
  always,  ///< the floor is 100 %
};

/// Whether at least half of a service accepts this node's probes.
enum class Majority : std::uint8_t { unknown, responds, fails };

/// What the census says of the other instances. See census.hpp.
struct Surroundings {
  FailOpen fail_open = FailOpen::no;
  Majority majority = Majority::unknown;
  bool is_short = false;           ///< so many are overdue that the service would fail open at any floor below 100 %
  bool may_be_firewalled = false;  ///< so many refuse that a firewall is likelier than crashes
};

struct Verdict {
  Evidence evidence = Evidence::renewed;
  bool hidden = false;  ///< callers must not get the instance

  bool operator==(const Verdict&) const = default;
};

/// Decides whether an instance is hidden, and why: the table in docs/reference/evidence.md. Not knowing is no evidence,
/// and what is known stays known until there is newer evidence about that instance.
Verdict verdict_on(const Observations& seen, const Surroundings& around);

}  // namespace muster::core
