#pragma once

#include "config/load.hpp"

namespace muster::app {

/// Gives a `data_dir` to a node that has neither that nor `in_memory`. If the directory cannot be created, as below a
/// read-only root, `data_dir` stays empty and a warning has the cause. `environment` has the format of `environ`.
/// Writes nothing, but may block on the disk.
void add_default_data_dir(config::Loaded& loaded, const char* const* environment);

}  // namespace muster::app
