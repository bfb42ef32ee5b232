#include "server/api/common/client_kind.hpp"

#include "server/api/http/content.hpp"

namespace muster::api {
namespace {

bool names_a_proxy(const Request& request) {
  return request.has_header("X-Forwarded-For") || request.has_header("Forwarded") || request.has_header("Via");
}

/// It sends `Accept-Encoding: gzip, deflate`, and neither `User-Agent` nor `Accept`. A proxy may change all three.
bool is_like_py_eureka_client(const Request& request) {
  const std::string_view accept = request.header("Accept");
  if ((!accept.empty() && accept != "*/*") || !request.target.starts_with("/eureka/")) return false;
  const bool registers = request.method == Method::post;
  if (registers && !(request.body.starts_with(R"({"instance": {"instanceId": )") &&
                     request.body.find(R"("metadata": {"management.port": )") != std::string_view::npos))
    return false;
  const bool named = !request.header("User-Agent").empty();
  if (request.header("Accept-Encoding") != "gzip, deflate")
    return !named && accept.empty() && accepts_gzip(request) && names_a_proxy(request);
  if (!named || accept.empty()) return true;
  // Many HTTP libraries send these headers too, so the rest of the request must fit.
  const std::string_view path = request.path();
  return names_a_proxy(request) && (registers || path.ends_with("/apps/") || path.ends_with("/apps/delta"));
}

}  // namespace

ClientKind client_kind(std::string_view name) {
  ClientKind kind;
  kind.browser = name.starts_with("Mozilla/");
  kind.script = kind.browser || name.starts_with("curl/") || name.starts_with("Wget/") ||
                name.starts_with("python-requests/") || name.starts_with("Python-urllib/");
  // Its name follows the property http.agent.
  kind.java_url_connection = name.starts_with("Java/") || name.find(" Java/") != std::string_view::npos;
  kind.nacos_java = name.starts_with("Nacos-Java-Client");
  kind.nacos_java_2_0_or_2_1 =
      name.starts_with("Nacos-Java-Client:v2.0.") || name.starts_with("Nacos-Java-Client:v2.1.");
  kind.nacos_go = name.starts_with("Nacos-Go-Client");
  kind.nacos_python = name.starts_with("Nacos-Python-Client");
  return kind;
}

ClientKind client_kind(const Request& request) {
  const std::string_view name = request.header("User-Agent");
  ClientKind kind = client_kind(name);
  kind.bare = name.empty() && !accepts_gzip(request);
  kind.py_eureka_client = !kind.script && is_like_py_eureka_client(request);
  return kind;
}

}  // namespace muster::api
