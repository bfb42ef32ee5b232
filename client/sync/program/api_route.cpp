#include "client/sync/program/api_route.hpp"

#include <algorithm>

#include "client/cli/variables.hpp"
#include "proto/model/base64.hpp"
#include "proto/model/url_parts.hpp"

namespace muster::sync {
namespace {

Result<void> read_api_path(std::string path, Target& target) {
  const auto is_wrong = [](char c) { return c <= ' ' || c > '~' || c == '?' || c == '#'; };
  if (!path.starts_with('/') || std::ranges::any_of(path, is_wrong))
    return Error(ErrorKind::invalid, "--api-path takes only the path of a URL, such as /k8s/clusters/c-m-abc");
  while (path.ends_with('/')) path.pop_back();
  target.api_path = std::move(path);
  return {};
}

Result<void> read_proxy(const std::string& text, Target& target) {
  if (text.find('@') != std::string::npos)
    return Error(ErrorKind::invalid, "others can read the command line; put USER:PASSWORD into SYNC_PROXY_LOGIN");
  const auto url = model::split_url(text);
  Entry proxy;
  if (!url || (!url->scheme.empty() && url->scheme != "http") || (!url->rest.empty() && url->rest != "/") ||
      !read_address(address_of({.host = std::string(url->host), .port = url->port}), proxy))
    return Error(ErrorKind::invalid, "--proxy takes http://HOST:PORT, not '" + text + "'");
  target.proxy = Target::Server{proxy.host, proxy.port};
  const std::string login = cli::variable("SYNC_PROXY_LOGIN");
  if (login.empty()) return {};
  if (login.find(':') == std::string::npos) return Error(ErrorKind::invalid, "SYNC_PROXY_LOGIN must be USER:PASSWORD");
  target.proxy_authorization = "Basic " + model::to_base64(login);
  return {};
}

}  // namespace

Result<void> read_api_route(const std::optional<std::string>& api_path, const std::optional<std::string>& proxy,
                            Target& target) {
  if (api_path) {
    if (auto done = read_api_path(*api_path, target); !done) return done;
  }
  return proxy ? read_proxy(*proxy, target) : Result<void>();
}

}  // namespace muster::sync
