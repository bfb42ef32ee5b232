#include "server/api/eureka/python_refusals.hpp"

#include <string>
#include <string_view>

#include "server/api/common/client_kind.hpp"
#include "server/api/eureka/errors.hpp"

namespace muster::api::eureka {

void adapt_refusal_to_python(const Request& request, Response& refusal) {
  // With a wrong path, the client can only gain by trying its next URL.
  if (refusal.status == 404 || refusal.status == 405 || !client_kind(request).py_eureka_client) return;
  const std::string_view path = request.path();
  const bool polls = request.method == Method::get && (path.ends_with("/apps/") || path.ends_with("/apps/delta"));
  if (!polls && request.method != Method::post) return;
  refusal.add_header("X-Muster-Status", std::to_string(refusal.status)).add_header("Cache-Control", "no-store");
  if (polls) {
    refusal.content_type = media_type(Format::xml);
    refusal.text = error_response(refusal.status, reason_phrase(refusal.status), Format::xml).text;
  }
  refusal.status = polls ? 200 : 202;
}

}  // namespace muster::api::eureka
