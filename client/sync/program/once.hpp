#pragma once

#include "client/sync/program/news.hpp"
#include "client/sync/program/options.hpp"
#include "client/sync/program/writer.hpp"

namespace muster::sync {

/// For `--dry-run` and `--remove`: reads, compares once and prints the plan. Returns false if a part of it failed.
bool run_once(const Options& options, News& news, Writer& writer);

}  // namespace muster::sync
