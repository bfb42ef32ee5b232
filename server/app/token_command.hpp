#pragma once

#include <string>
#include <vector>

#include "server/app/command_line.hpp"

namespace muster::app {

/// The arguments of `musterd token new`.
struct NewToken {
  std::string name;
  std::vector<std::string> roles;
  std::string expires;  ///< a date, a time, or a duration from now; empty for never
  std::vector<std::string> networks;
  std::string file;  ///< empty: print the line for the tokens file instead of appending it
};

/// Makes a token, and prints it to standard output. Explanations and errors go to standard error.
ExitCode make_token(const NewToken& wanted);

/// Prints the name, id, roles, limits and comment of each line of a tokens file.
ExitCode list_tokens(const std::string& file);

/// The arguments of `musterd token revoke`.
struct Revocation {
  std::string name;
  std::string id;  ///< as list_tokens() prints it; needed if several tokens have the name, unless `all` is set
  bool all = false;
  std::string file;
};

ExitCode revoke_tokens(const Revocation& wanted);

}  // namespace muster::app
