#include "server/app/start_inputs.hpp"

#include <cstddef>
#include <utility>
#include <variant>

#include "config/bounded_file.hpp"
#include "server/app/audit.hpp"
#include "server/app/exposure.hpp"
#include "server/app/peers_file_watch.hpp"
#include "server/app/secret_file.hpp"

namespace muster::app {
namespace {

constexpr std::size_t secret_file_bytes_max = 4096;

ListenAddress listen_address_of(const config::Settings& settings) {
  auto resolved = resolve_listen(settings.listen);
  if (const auto* problem = std::get_if<std::string>(&resolved)) throw StartRefused(*problem);
  auto listen = std::get<ListenAddress>(std::move(resolved));
  if (const std::string problem = exposure_problem(settings, listen.loopback); !problem.empty())
    throw StartRefused(problem);
  return listen;
}

/// Without its list, a node would start alone and serve an empty registry.
void check_peers_file(const std::string& path) {
  if (path.empty()) return;
  const std::string problem = PeersFileWatch::problem_of(path);
  if (!problem.empty())
    throw StartRefused("cluster.peers_file " + path + " " + problem +
                       "; it must have one URL per line, and the user that musterd runs as must be able to read it");
}

}  // namespace

std::string read_secret(const config::Cluster& cluster) {
  if (cluster.secret_file.empty()) return cluster.secret;
  const config::BoundedFile file = config::read_bounded_file(cluster.secret_file, secret_file_bytes_max);
  if (file.error != 0)
    throw StartRefused("cluster.secret_file " + cluster.secret_file +
                       " cannot be read; check the path and the rights of the user that musterd runs as");
  SecretFile read = parse_secret_file(file.text);
  if (!read.problem.empty()) throw StartRefused("cluster.secret_file " + cluster.secret_file + ": " + read.problem);
  return std::move(read.secret);
}

StartInputs read_start_inputs(const config::Settings& settings) {
  StartInputs out;
  out.listen = listen_address_of(settings);
  out.secret = read_secret(settings.cluster);
  check_peers_file(settings.cluster.peers_file);
  out.credentials = Credentials::read(settings);
  const std::string audit = settings.audit.file.empty() ? "" : Audit::problem_of(settings.audit.file);
  for (const std::string& problem : {out.credentials.tokens.problem, out.credentials.tls.problem, audit})
    if (!problem.empty()) throw StartRefused(problem);
  return out;
}

}  // namespace muster::app
