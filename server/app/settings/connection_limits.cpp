#include "server/app/settings/connection_limits.hpp"

#include <algorithm>

#include "server/app/settings/settings_map.hpp"
#include "server/parts/parts.hpp"

namespace muster::app {
namespace {

/// File descriptors for other uses than connections: standard streams, the loop, the listener, the data directory, and
/// files that are read occasionally.
constexpr std::size_t open_files_reserved = 64;

}  // namespace

net::Limits limits_within_open_files(const config::Settings& settings, std::size_t open_files_max, Log& log) {
  net::Limits limits = net_limits(settings);
  std::size_t reserved = open_files_reserved;
  for (const parts::PartKind& kind : parts::Parts::configured(settings))
    reserved += parts::open_files_granted(kind.open_files, open_files_max);
  const std::size_t available =
      open_files_max > 2 * reserved ? open_files_max - reserved : std::max<std::size_t>(open_files_max / 2, 1);
  // Refused connections need a descriptor too, until their clients have read the 503.
  const std::size_t served = available - std::min(limits.refused_kept, available / 8);
  if (limits.connections > served) {
    // Nobody has asked for the default, and MusterNodeNearLimit tells in time if the clients need more.
    log->log(
        settings.http.connections == config::Settings().http.connections ? spdlog::level::debug : spdlog::level::info,
        "the limit of {} open files allows {} of the {} connections of http.connections. To allow more, raise "
        "that limit (ulimit -n, LimitNOFILE)",
        open_files_max, served, limits.connections);
    limits.connections = served;
    limits.is_capped_by_open_files = true;
  }
  limits.refused_kept = std::min(limits.refused_kept, available - limits.connections);
  return limits;
}

std::string_view connection_limit_name(const net::Limits& limits) {
  if (limits.is_capped_by_memory) return "its memory limit";
  return limits.is_capped_by_open_files ? "its limit of open files (ulimit -n, LimitNOFILE)" : "http.connections";
}

}  // namespace muster::app
