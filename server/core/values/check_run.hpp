#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "proto/model/check.hpp"
#include "server/core/base/time.hpp"

namespace muster::core {

/// What a check connects to.
struct CheckTarget {
  model::Check check;
  std::string address;
  std::string host_name;
  std::uint16_t port = 0;
  bool tls = false;
  std::vector<CheckTarget> further = {};  ///< run one after the other; the first has the shortest interval of all
  /// The instance has only checks with a TTL. This one, of its port, is run while their reports may get lost.
  bool stands_in = false;
  /// The check has an id. It then keeps its own interval and thresholds, follows redirects, and takes 429 for a
  /// warning.
  bool is_named = false;
  std::uint8_t skipped = 0;  ///< only in a CheckRun: a bit for each of several checks whose turn it is not

  /// False if all checks name another host to connect to.
  bool needs_address() const { return check.host.empty() || std::ranges::any_of(further, &CheckTarget::needs_address); }
  /// Whether the first check connects to a port of the instance, so that a pass shows this port to be open.
  bool connects_to_instance() const { return check.is_run() && !stands_in && check.host.empty() && port != 0; }
  /// Whether the host name has never been resolved for this instance. It then stands in the place of the address.
  bool awaits_address() const { return check.resolve && !model::parse_ip_address(address); }
  /// How long a run takes at most.
  std::chrono::seconds timeout() const {
    auto out = std::chrono::ceil<std::chrono::seconds>(check.timeout());
    for (const CheckTarget& next : further) out += next.timeout();
    return out;
  }
  bool operator==(const CheckTarget&) const = default;
};

/// Whether the nodes have something to do for it. With the kind `none`, that is only to resolve the host name.
inline bool can_be_run(const CheckTarget& target) {
  return target.check.is_run() || (target.check.resolve && !target.stands_in);
}

/// Asks the caller of Node::handle() to run a check once. It then sends `Checked` with the same id, in every case.
struct CheckRun {
  std::uint64_t id = 0;
  CheckTarget target;
};

struct Checked {
  std::uint64_t id = 0;
  model::CheckResult result;
};

/// The last result of the check of an instance, whichever node ran it.
struct LastCheck {
  model::CheckResult result;
  WallMs at_ms = 0;           ///< 0 if this node knows none
  std::uint64_t node = 0;     ///< the node that saw it
  std::uint64_t witness = 0;  ///< the node that confirmed a failure; 0 if none did
};

}  // namespace muster::core
