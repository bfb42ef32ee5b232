#include "client/cpp/src/registry/complete_settings.hpp"

#include <algorithm>
#include <cstdlib>
#include <random>
#include <sstream>

#include "client/cpp/src/registry/environment.hpp"
#include "client/cpp/src/registry/names.hpp"
#include "client/cpp/src/registry/node_set.hpp"
#include "client/cpp/src/registry/token.hpp"
#include "proto/model/ascii.hpp"

namespace muster::registry {

namespace {

std::string variable(const char* name) {
  const char* value = std::getenv(name);
  std::string text = value == nullptr ? "" : value;
  text.erase(text.find_last_not_of(" \t\r\n") + 1);  // as from a file of variables with Windows' line ends
  return text;
}

std::vector<std::string> nodes_of_environment() {
  std::istringstream text(variable("MUSTER_NODES"));
  std::vector<std::string> nodes;
  for (std::string one; std::getline(text, one, ',');) {
    if (const std::string_view url = model::trimmed(one); !url.empty()) nodes.emplace_back(url);
  }
  return nodes;
}

Result<void> complete_nodes(std::vector<std::string>& nodes) {
  if (nodes.empty()) nodes = nodes_of_environment();
  if (nodes.empty()) nodes = {"http://127.0.0.1:8761"};
  std::vector<std::string> urls;
  for (const std::string& one : nodes) {
    auto url = node_url(one);
    if (!url) return url.error();
    if (std::find(urls.begin(), urls.end(), *url) == urls.end()) urls.push_back(*url);
  }
  if (urls.size() > nodes_max) {
    return Error(ErrorKind::invalid, "nodes has " + std::to_string(urls.size()) + " URLs; give at most " +
                                         std::to_string(nodes_max) + ", the client discovers the others");
  }
  nodes = std::move(urls);
  return {};
}

Result<void> complete_credentials(Settings& settings) {
  if (settings.token.empty() && settings.token_file.empty()) {
    settings.token = variable("MUSTER_TOKEN");
    settings.token_file = variable("MUSTER_TOKEN_FILE");
  }
  if (settings.ca_file.empty()) settings.ca_file = variable("MUSTER_CA_FILE");
  if (settings.certificate_file.empty() && settings.key_file.empty()) {
    settings.certificate_file = variable("MUSTER_CERTIFICATE_FILE");
    settings.key_file = variable("MUSTER_KEY_FILE");
  }
  if (!settings.token.empty() && !settings.token_file.empty()) {
    return Error(ErrorKind::invalid, "token and token_file are both set; give only one");
  }
  if (settings.certificate_file.empty() != settings.key_file.empty()) {
    return Error(ErrorKind::invalid, "only one of certificate_file and key_file is set; give both");
  }
  if (const auto token = read_token(settings); !token) return token.error();
  return {};
}

Result<void> check_times(const Settings& settings) {
  struct Time {
    const char* name;
    std::chrono::milliseconds value;
    std::chrono::milliseconds least;
  };
  constexpr std::chrono::milliseconds one(1), none(0);
  for (const Time& time :
       {Time{"poll", settings.poll, one}, Time{"peers", settings.peers, one},
        Time{"connect_timeout", settings.connect_timeout, one}, Time{"request_timeout", settings.request_timeout, one},
        Time{"ready_timeout", settings.ready_timeout, none}, Time{"retry", settings.retry, one},
        Time{"quarantine", settings.quarantine, one}, Time{"quarantine_max", settings.quarantine_max, one},
        Time{"preserve", settings.preserve, none}, Time{"eject", settings.eject, one},
        Time{"eject_max", settings.eject_max, one}, Time{"drain", settings.drain, none},
        Time{"stop_timeout", settings.stop_timeout, one}, Time{"warm_up", settings.warm_up, none}}) {
    if (time.value < time.least || time.value > limited(time.value)) {
      return Error(ErrorKind::invalid, std::string(time.name) + " is " + std::to_string(time.value.count()) +
                                           " ms; give " + std::to_string(time.least.count()) + " ms to 100 days");
    }
  }
  if (settings.eject_after == 0) return Error(ErrorKind::invalid, "eject_after is 0; give a number of failures");
  return {};
}

}  // namespace

std::string random_id() {
  std::random_device device;
  std::string bits;
  for (int word = 0; word < 4; ++word) bits += std::to_string(device()) + " ";
  return sha256(bits).substr(0, 32);
}

Result<Settings> complete(Settings settings) {
  if (auto done = complete_nodes(settings.nodes); !done) return done.error();
  if (auto done = complete_credentials(settings); !done) return done.error();
  if (auto done = check_times(settings); !done) return done.error();
  if (const auto name = service_key(settings.caller_name); !settings.caller_name.empty() && !name)
    return Error(ErrorKind::invalid, "caller_name: " + name.error().message);
  if (settings.cache_dir.empty()) settings.cache_dir = variable("MUSTER_CACHE_DIR");
  if (settings.client_id.empty()) settings.client_id = random_id();
  return settings;
}

bool has_configured_node(const Settings& settings, const std::vector<std::string>& nodes) {
  return std::find_first_of(nodes.begin(), nodes.end(), settings.nodes.begin(), settings.nodes.end()) != nodes.end();
}

}  // namespace muster::registry
