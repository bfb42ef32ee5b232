#pragma once

#include <string>
#include <vector>

#include "server/app/command_line.hpp"

namespace muster::app {

/// The arguments of `musterd token new`.
struct NewToken {
  std::string name;
  std::vector<std::string> roles;
  std::string file;  ///< empty: print the line for the tokens file instead of appending it
};

/// Makes a token, and prints it to standard output. Explanations and errors go to standard error.
ExitCode make_token(const NewToken& wanted);

}  // namespace muster::app
