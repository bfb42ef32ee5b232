#pragma once

#include "server/api/http/http.hpp"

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
/// The price is that the client does not try its next URL. It would survive an error status for its first registration,
/// but a node cannot tell which that is: an earlier one may have failed to connect.
void adapt_refusal_for_python(const Request& request, Response& refusal);

}  // namespace muster::api::eureka
