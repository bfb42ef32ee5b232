#pragma once

#include <map>
#include <string>

#include "muster/error.hpp"
#include "muster/settings.hpp"

// Reads variables and PEM files as the command `muster` does. Call these before a thread starts.
namespace muster::sync {

/// Returns how to reach muster.
Result<Settings> read_muster_variables();

/// While it exists, the client library finds no credentials in the environment. It would otherwise send those of the
/// link's own cluster to another one.
class HiddenCredentials {
 public:
  HiddenCredentials();
  ~HiddenCredentials();
  HiddenCredentials(const HiddenCredentials&) = delete;
  HiddenCredentials& operator=(const HiddenCredentials&) = delete;

 private:
  std::map<std::string, std::string> values_;
};

/// Replaces the path of a pipe by that of a copy. The error names the option or variable if the file is not PEM.
Result<void> prepare_pem_file(const std::string& name, std::string& path, const std::string& kind);

}  // namespace muster::sync
