#include "client/sync/program/variables.hpp"

#include <cstdlib>
#include <utility>

#include "client/cli/credential_files.hpp"
#include "client/cli/variables.hpp"
#include "client/cpp/src/registry/complete_settings.hpp"

namespace muster::sync {
namespace {

void set_variable(const char* name, const std::string& value) {
  ::setenv(name, value.c_str(), 1);  // NOLINT(concurrency-mt-unsafe): no other thread runs yet
}

}  // namespace

Result<Settings> read_muster_variables() {
  std::string nodes;
  for (const std::string& url : cli::urls_in(cli::variable("MUSTER_NODES"))) nodes.append(url).append(",");
  set_variable("MUSTER_NODES", nodes);
  set_variable("MUSTER_TOKEN", cli::variable("MUSTER_TOKEN"));
  set_variable("MUSTER_TOKEN_FILE", cli::rereadable_path(cli::variable("MUSTER_TOKEN_FILE")));
  for (const auto& [name, kind] :
       {std::pair("MUSTER_CA_FILE", "CERTIFICATE"), std::pair("MUSTER_CERTIFICATE_FILE", "CERTIFICATE"),
        std::pair("MUSTER_KEY_FILE", "PRIVATE KEY")}) {
    std::string path = cli::variable(name);
    if (const auto prepared = prepare_pem_file(name, path, kind); !prepared) return prepared.error();
    set_variable(name, path);
  }
  auto settings = registry::complete({});
  if (settings) settings->client_id.clear();  // each connection has its own order of nodes
  return settings;
}

HiddenCredentials::HiddenCredentials() {
  for (const char* name :
       {"MUSTER_TOKEN", "MUSTER_TOKEN_FILE", "MUSTER_CA_FILE", "MUSTER_CERTIFICATE_FILE", "MUSTER_KEY_FILE"}) {
    values_[name] = cli::variable(name);
    set_variable(name, "");
  }
}

HiddenCredentials::~HiddenCredentials() {
  for (const auto& [name, value] : values_) set_variable(name.c_str(), value);
}

Result<void> prepare_pem_file(const std::string& name, std::string& path, const std::string& kind) {
  const std::string given = std::exchange(path, cli::rereadable_path(path));
  const std::string fault = cli::fault_of_pem(path, kind);
  if (fault.empty()) return {};
  return Error(ErrorKind::invalid, name + " (" + given + ") " + fault);
}

}  // namespace muster::sync
