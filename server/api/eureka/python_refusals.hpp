#pragma once

#include <cstddef>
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
/// But only an error status makes the client try its next URL. So two refusals keep theirs, because the client will
/// register, and thereby find a server, before its next poll: that of its first registration, and that of the list
/// which it reads after it has registered at a node that is not ready. Behind a proxy, a node sees too little to tell
/// these.
class PythonRefusals {
 public:
  void adapt(const Request& request, Response& refusal, core::Monotonic now);
  void note_registration_while_not_ready(const Request& request, core::Monotonic now);

 private:
  /// Further clients get a status of success, until one of these is forgotten.
  static constexpr std::size_t addresses_max = 10'000;

  struct Address {
    core::Monotonic seen{0};
    bool had_write_refused = false;
    core::Monotonic lists_may_fail_until{0};
    unsigned lists_that_may_fail = 0;
  };

  Address* remember(const Request& request, core::Monotonic now);
  bool may_keep_status(const Request& request, core::Monotonic now);

  std::map<std::string, Address> by_address_;
  core::Monotonic next_sweep_{0};
};

}  // namespace muster::api::eureka
