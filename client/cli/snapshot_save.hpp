#pragma once

#include "client/cli/command.hpp"

namespace muster::cli {

Command snapshot_save_command();

}  // namespace muster::cli
