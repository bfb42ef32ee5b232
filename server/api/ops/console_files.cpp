#include "server/api/ops/console_files.hpp"

#include <algorithm>
#include <string>

#include "server/api/common/client_kind.hpp"
#include "server/api/http/content.hpp"
#include "server/api/http/document.hpp"
#include "server/api/http/problem.hpp"

namespace muster::api::ops {
namespace {

constexpr std::string_view console_root = "/ui/";

// With trusted types and no policy, the browser refuses every function that would parse a text as HTML or as a script.
constexpr std::string_view console_policy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; "
    "form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'";

}  // namespace

bool prefers_console(const Request& request) {
  // Java's HttpURLConnection asks for HTML unless the program says otherwise.
  if (client_kind(request).java_url_connection) return false;
  const std::string accept = joined_header(request, "Accept");
  return accept_quality(accept, "text/html") > accept_quality(accept, "text/plain");
}

Response redirect_to_console() {
  Response response;
  response.status = 302;
  response.add_header("Location", "ui/").add_header("Cache-Control", "no-store");
  return response;
}

Response console_response(const Request& request) {
  const std::string_view path = request.path();
  if (!path.starts_with(console_root)) return redirect_to_console();
  const std::string_view name = path == console_root ? "index.html" : path.substr(console_root.size());
  const std::span<const ConsoleFile> files = console_files();
  const auto file = std::find_if(files.begin(), files.end(), [&](const ConsoleFile& one) { return one.path == name; });
  if (file == files.end()) return no_such_path(path);
  Response response = document_response(request, etag_of(file->content), std::string(file->content), file->type);
  response.add_header("Content-Security-Policy", console_policy);
  response.add_header("X-Content-Type-Options", "nosniff").add_header("X-Frame-Options", "DENY");
  response.add_header("Referrer-Policy", "same-origin").add_header("Cross-Origin-Resource-Policy", "same-origin");
  return response;
}

}  // namespace muster::api::ops
