#pragma once

#include <chrono>
#include <optional>
#include <variant>
#include <vector>

#include "client/sync/compare/state.hpp"
#include "client/sync/registry.hpp"

namespace muster::sync {

inline constexpr int exit_failure = 1;
inline constexpr int exit_usage = 2;

struct Options {
  Link link = {};
  Target target = {};
  const RegistryKind* registry = nullptr;
  const LayoutKind* layout = nullptr;
  bool dry_run = false;
  bool remove = false;
  std::optional<std::chrono::milliseconds> unreachable_limit = {};
  std::optional<Target::Server> listen = {};
};

/// Reads the command line and the variables. Returns an exit code if it has printed the help or an error.
/// The options point into `kinds`.
std::variant<Options, int> read_options(int count, char** words, const std::vector<RegistryKind>& kinds);

}  // namespace muster::sync
