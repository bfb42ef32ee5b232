#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>

#include "server/api/http/http.hpp"
#include "server/core/base/time.hpp"

namespace muster::api::eureka {

/// Gives a refusal the form that py-eureka-client 0.13.3 survives. Leaves those for other clients as they are.
///
/// That client forgets its server after any error status, and holds a lock while it tries the servers again. If the
/// request is then a poll that needs the full list, because the hash differs or because it has no list, it waits for
/// its own lock for good. So the requests that can precede a poll must have a status of success:
///
/// * A delta gets 200 with an XML error. The client reports an error, and keeps its list and its server.
/// * The full list gets the same. The client then has no list, and asks again at its next poll. So do not refuse it
///   after a delta was served.
/// * A registration gets 202 in place of 204. The next heartbeat fails, which the client reports, and it registers
///   again. Heartbeats may fail, since a registration always follows them.
///
/// But only an error status makes the client try its next URL. So the refusal of its first registration keeps its
/// status: the client will register again, and thereby find a server, before its next poll. A node can tell the first
/// from the others only if it sees all of the client's refusals, which it may not behind a balancer.
class PythonRefusals {
 public:
  /// `is_own_host` tells whether a Host header leads to this node alone.
  explicit PythonRefusals(std::function<bool(std::string_view)> is_own_host) : is_own_host_(std::move(is_own_host)) {}

  void adapt(const Request& request, Response& refusal, core::Monotonic now);
  /// Whether this write is that client's, and its refusal would keep its status.
  bool would_keep_status(const Request& request) const;

 private:
  /// Further clients get a status of success, until one of these is forgotten.
  static constexpr std::size_t clients_max = 10'000;

  void note_refused_write(const Request& request, core::Monotonic now);

  const std::function<bool(std::string_view)> is_own_host_;
  std::map<std::size_t, core::Monotonic> last_refused_;  ///< by a hash of the address and the application
  core::Monotonic next_sweep_{0};
};

}  // namespace muster::api::eureka
