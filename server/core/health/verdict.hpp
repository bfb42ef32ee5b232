#pragma once

#include <cstdint>

#include "server/core/catalog/slot.hpp"
#include "server/core/values/evidence.hpp"

namespace muster::core {

/// How an instance shows that it lives. A TTL is a check.
enum class Proof : std::uint8_t { lease, check, none, unknown_check };

/// How that is going. The order is from good to bad.
enum class Sign : std::uint8_t {
  pending,  ///< the check has had no result yet
  on_time,
  late,     ///< a renewal, a report or a response is missing
  expired,  ///< and the lease is only preserved
  missing,  ///< for long enough to hide the instance, whose port is closed too
  failed,   ///< the nodes have recorded a crash, or the failure of a check
};

/// What a node knows about one instance.
struct Observations {
  Proof proof = Proof::lease;
  Sign sign = Sign::on_time;
  Port port = Port::unknown;
  Suspicion suspicion = Suspicion::none;
  bool was_found_dead = false;     ///< while others served, and it has given no sign of life since
  bool is_on_silent_host = false;  ///< see silent_hosts.hpp
};

/// Whether a service fails open: then the fault may lie between the nodes and the instances.
enum class FailOpen : std::uint8_t {
  no,
  too_many_fail,  ///< together; those that were hidden earlier do not count
  none_serves,
  always,  ///< the floor is 100 %
};

struct Verdict {
  Evidence evidence = Evidence::renewed;
  bool hidden = false;  ///< callers must not get the instance

  bool operator==(const Verdict&) const = default;
};

/// The one rule for leases, checks and TTLs: the table in docs/reference/evidence.md. Not knowing is no evidence,
/// and what is known stays known until there is newer evidence about that instance.
Verdict verdict_on(const Observations& seen, FailOpen service);

}  // namespace muster::core
