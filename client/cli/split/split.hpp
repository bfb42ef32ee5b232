#pragma once

#include "client/cli/command.hpp"

namespace muster::cli {

Command split_command();

}  // namespace muster::cli
