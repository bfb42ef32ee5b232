#include "server/api/common/client_kind.hpp"

#include "server/api/http/content.hpp"

namespace muster::api {
namespace {

bool names_a_proxy(const Request& request) {
  return request.has_header("X-Forwarded-For") || request.has_header("Forwarded") || request.has_header("Via");
}

/// Gateways that use these add the name to a request that has none. Their own requests ask for other encodings.
bool is_name_from_gateway(std::string_view name) {
  return name.starts_with("ReactorNetty/") || name.starts_with("Apache-HttpClient/") ||
         name.starts_with("Go-http-client/");
}

/// It sends `Accept-Encoding: gzip, deflate`, and neither `User-Agent` nor `Accept`. A proxy may change all three.
bool is_like_py_eureka_client(const Request& request, std::string_view name, bool proxied) {
  const std::string_view accept = request.header("Accept");
  if ((!accept.empty() && accept != "*/*") || !request.target.starts_with("/eureka/")) return false;
  if (!request.body.empty() && !(request.body.starts_with(R"({"instance": {"instanceId": )") &&
                                 request.body.find(R"("metadata": {"management.port": )") != std::string_view::npos))
    return false;
  if (request.header("Accept-Encoding") == "gzip, deflate")
    return name.empty() || (proxied && is_name_from_gateway(name));
  return name.empty() && accept.empty() && proxied && accepts_gzip(request);
}

/// It sends the same headers, but asks for JSON.
bool is_like_eureka_js_client(const Request& request, std::string_view name, bool proxied) {
  if (request.header("Accept") != "application/json") return false;
  if (request.header("Accept-Encoding") == "gzip, deflate")
    return name.empty() || (proxied && is_name_from_gateway(name));
  return name.empty() && proxied;
}

}  // namespace

ClientKind client_kind(std::string_view name) {
  ClientKind kind;
  kind.browser = name.starts_with("Mozilla/");
  kind.script = kind.browser || name.starts_with("curl/") || name.starts_with("Wget/") ||
                name.starts_with("python-requests/") || name.starts_with("Python-urllib/");
  kind.async_python = name.starts_with("python-httpx/") || name.find(" aiohttp/") != std::string_view::npos;
  // Its name follows the property http.agent.
  kind.java_url_connection = name.starts_with("Java/") || name.find(" Java/") != std::string_view::npos;
  kind.apache_http_client = name.starts_with("Apache-HttpClient/");
  kind.java = kind.java_url_connection || kind.apache_http_client || name.starts_with("Java-") ||
              name.starts_with("Jersey/") || name.starts_with("ReactorNetty/");
  kind.steeltoe = name.starts_with("Steeltoe/");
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
  kind.proxied = names_a_proxy(request);
  kind.eureka_js_client = is_like_eureka_js_client(request, name, kind.proxied);
  kind.py_eureka_client = is_like_py_eureka_client(request, name, kind.proxied);
  kind.java = kind.java && !kind.eureka_js_client && !kind.py_eureka_client;
  return kind;
}

}  // namespace muster::api
