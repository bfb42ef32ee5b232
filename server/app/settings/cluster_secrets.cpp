#include "server/app/settings/cluster_secrets.hpp"

#include <cstddef>
#include <utility>

#include "config/input_file.hpp"

namespace muster::app {
namespace {

SecretFile read_secret_file(const std::string& setting, const std::string& path, bool may_be_empty) {
  constexpr std::size_t bytes_max = std::size_t{64} * 1024;  // room for a long comment
  const config::BoundedFile file = config::read_input_file(path, bytes_max);
  const std::string name = setting + " " + path;
  if (file.error != 0)
    return {.problem = name + " cannot be read: " + config::input_error_text(file.error) +
                       "; check the path and the rights of the user that musterd runs as"};
  SecretFile out = parse_secret_file(file.text, may_be_empty);
  if (!out.problem.empty()) out.problem = name + ": " + out.problem;
  if (!out.warning.empty()) out.warning = name + ": " + out.warning;
  return out;
}

SecretFile read_own_secret(const config::Cluster& settings) {
  if (settings.secret_file.empty()) return {.secret = settings.secret};
  return read_secret_file("cluster.secret_file", settings.secret_file, /*may_be_empty=*/false);
}

SecretFile read_accepted_secret(const config::Cluster& settings) {
  if (settings.accepted_secret_file.empty()) return {.secret = settings.accepted_secret};
  return read_secret_file("cluster.accepted_secret_file", settings.accepted_secret_file, /*may_be_empty=*/true);
}

}  // namespace

ClusterSecrets ClusterSecrets::read(const config::Cluster& settings) {
  return {read_own_secret(settings), read_accepted_secret(settings)};
}

std::vector<std::string> ClusterSecrets::others() const {
  if (own.secret.empty() || accepted.secret.empty() || accepted.secret == own.secret) return {};
  return {accepted.secret};
}

std::vector<std::string> ClusterSecrets::warnings() const {
  std::vector<std::string> out{own.warning, accepted.warning};
  std::erase(out, std::string());
  return out;
}

ReloadedSecrets reload_secrets(const ClusterSecrets& running, const config::Cluster& settings) {
  ReloadedSecrets out{running, {}};
  const auto take = [&](SecretFile& into, SecretFile read) {
    if (read.problem.empty())
      into = std::move(read);
    else
      out.problems.push_back(std::move(read.problem));
  };
  ClusterSecrets& next = out.secrets;
  take(next.own, read_own_secret(settings));
  take(next.accepted, read_accepted_secret(settings));
  out.needs_restart = next.own.secret != running.own.secret && next.own.secret != running.accepted.secret &&
                      next.accepted.secret != running.own.secret;
  if (out.needs_restart) next.own = running.own;
  return out;
}

}  // namespace muster::app
