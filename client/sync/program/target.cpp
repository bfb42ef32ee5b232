#include "client/sync/program/target.hpp"

#include <algorithm>

#include "proto/model/percent.hpp"
#include "proto/model/service_name.hpp"

namespace muster::sync {
namespace {

Error wrong_url(const std::string& why) {
  return {ErrorKind::invalid, "the URL " + why};
}

Result<std::string> read_path(std::string_view text) {
  while (text.ends_with('/')) text.remove_suffix(1);
  if (text.find_first_of("?#") != std::string_view::npos)
    return wrong_url("takes no query and no fragment; use options");
  auto path = model::percent_decode(text);
  if (!path) return wrong_url("has a % without two hex digits");
  if (std::ranges::any_of(*path, [](unsigned char c) { return c < ' '; })) return wrong_url("has a control character");
  return *std::move(path);
}

}  // namespace

Result<Target> read_url(std::string_view url, const std::vector<RegistryKind>& kinds) {
  if (url.find('@') != std::string_view::npos)
    return wrong_url("must have no login; use --user, and --password-file or SYNC_PASSWORD. In a path, write @ as %40");
  Target target;
  const auto separator = url.find("://");
  target.scheme = model::service_key(url.substr(0, separator));
  const auto kind =
      std::find_if(kinds.begin(), kinds.end(), [&](const auto& one) { return one.scheme == target.scheme; });
  if (kind == kinds.end() || separator == std::string_view::npos) {
    std::string known;
    for (const RegistryKind& one : kinds) known.append(known.empty() ? "" : " or ").append(one.scheme).append("://");
    return wrong_url("must begin with " + known);
  }
  url.remove_prefix(separator + 3);
  const auto slash = std::min(url.find('/'), url.size());
  const bool is_local = slash == 0 && kind->local_access != nullptr;
  for (std::size_t at = 0; at <= slash && !is_local;) {
    const auto end = std::min(url.find(',', at), slash);
    const std::string server(url.substr(at, end - at));
    Entry read;
    if (!read_address(server, read) && !read_address(server + ":" + std::to_string(kind->default_port), read))
      return wrong_url("has the server '" + server +
                       "'; write HOST, HOST:PORT or [IPV6]:PORT, with commas between them");
    target.servers.push_back({read.host, read.port});
    at = end + 1;
  }
  auto path = read_path(url.substr(slash));
  if (!path) return path.error();
  target.path = *std::move(path);
  return target;
}

}  // namespace muster::sync
