#include "server/api/common/cut_off.hpp"

#include "server/api/common/client_kind.hpp"

namespace muster::api {

bool fails_list_read(core::SendAway& rule, const Request& request, std::string_view list, bool has_list,
                     core::Monotonic now) {
  if (request.method != Method::get) return false;  // a balancer's check with HEAD
  core::SendAway::Reader& reader = request.connection->reader;
  if (!rule.active()) return rule.note_read(reader), false;
  if (client_kind(request).script) return false;
  // Without the program, one that opens a connection for each read would be taken for the retry of its neighbours.
  const std::string_view program = request.header("user-agent");
  return rule.fails_read(core::SendAway::client({request.caller->address, program, list}), reader, has_list, now);
}

}  // namespace muster::api
