#include "server/api/common/cut_off.hpp"

#include "server/api/common/client_kind.hpp"

namespace muster::api {

bool fails_list_read(core::SendAway& rule, const Request& request, std::string_view list, bool has_list,
                     core::Monotonic now) {
  if (request.method != Method::get) return false;  // a balancer's check with HEAD
  core::SendAway::Reader& reader = request.connection->reader;
  if (!rule.active()) return rule.note_read(reader), false;
  return !client_kind(request).script &&
         rule.fails_read(core::SendAway::client({request.caller->address, list}), reader, has_list, now);
}

}  // namespace muster::api
