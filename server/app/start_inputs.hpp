#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "config/endpoint.hpp"
#include "config/settings.hpp"
#include "server/app/settings/cluster_secrets.hpp"
#include "server/app/settings/credentials.hpp"
#include "server/parts/interface/start_refused.hpp"

namespace muster::app {

using parts::StartRefused;

/// Where to listen, as an IP address.
struct ListenAddress {
  std::string address;
  std::uint16_t port = 0;
  bool loopback = false;
};

/// What a start needs besides the configuration itself.
struct StartInputs {
  ListenAddress listen;
  std::map<std::string_view, config::Endpoint> part_addresses;  ///< see parts::Surroundings::listen_addresses
  /// The first setting, `listen` or that of an optional part, whose address is not loopback and takes writes; or empty.
  std::string_view exposed_by;
  ClusterSecrets secrets;
  Credentials::State credentials;
};

/// Resolves `listen`, and reads the files that the settings name. Throws StartRefused if a file cannot be read, or if
/// the settings are unsafe. Writes nothing. `--check-config` calls this as well, so it finds these mistakes. May block
/// on the resolver or the disk.
StartInputs read_start_inputs(const config::Settings& settings);

/// Returns why read_start_inputs() refuses the settings, or an empty text. Checks nothing if they name a pipe, which
/// can be read only once. May block as that function does.
std::string next_start_problem(const config::Settings& settings);

}  // namespace muster::app
