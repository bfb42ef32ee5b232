#pragma once

#include <string>
#include <vector>

#include "muster/settings.hpp"

// The variables of the command, and the files that they name.
namespace muster::cli {

/// Returns the value without the blanks, line ends and quotes that a file of variables may leave around it.
std::string variable(const char* name);

/// Splits a list of URLs at commas, semicolons and white space.
std::vector<std::string> urls_in(const std::string& list);

/// Sets the token and the files from the variables. A pipe is copied into memory at the first call, since it can be
/// read only once. Make that call before a program or a thread starts.
void set_credentials(Settings& settings);

/// Throws a Failure that names the variable if a file for TLS cannot be read, or is not PEM.
void check_tls_files(const Settings& settings);

}  // namespace muster::cli
