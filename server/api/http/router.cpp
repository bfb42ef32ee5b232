#include "server/api/http/router.hpp"

#include <algorithm>

namespace muster::api {

void Router::handle(const Request& request, Responder& responder) {
  std::string_view path = request.target;
  path.remove_prefix(std::min(path.find_first_not_of('/'), path.size()));
  for (const auto& [prefix, api] : apis_) {
    if (!path.starts_with(prefix)) continue;
    const char next = path.size() == prefix.size() ? '/' : path[prefix.size()];
    if (next == '/' || next == '?' || next == ';') return api->handle(request, responder);
  }
  others_.handle(request, responder);
}

}  // namespace muster::api
