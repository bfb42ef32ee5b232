#include "server/api/common/client_kind.hpp"

#include "server/api/http/content.hpp"

namespace muster::api {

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
  kind.py_eureka_client = !request.has_header("User-Agent") && !request.has_header("Accept") && accepts_gzip(request);
  return kind;
}

}  // namespace muster::api
