#include "server/api/common/cut_off.hpp"

namespace muster::api {

bool is_from_script(const Request& request) {
  const std::string_view agent = request.header("User-Agent");
  return agent.starts_with("Mozilla/") || agent.starts_with("curl/") || agent.starts_with("Wget/") ||
         agent.starts_with("python-requests/") || agent.starts_with("Python-urllib/");
}

bool fails_list_read(core::SendAway& rule, const Request& request, std::string_view list, bool has_list,
                     core::Monotonic now) {
  if (request.method != Method::get) return false;  // a balancer's check with HEAD
  core::SendAway::Reader& reader = request.connection->reader;
  if (!rule.active()) return rule.note_read(reader), false;
  return !is_from_script(request) &&
         rule.fails_read(core::SendAway::client({request.caller->address, list}), reader, has_list, now);
}

}  // namespace muster::api
