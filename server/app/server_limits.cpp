#include <algorithm>

#include "server/app/server.hpp"
#include "server/app/settings/settings_map.hpp"

// Fits the limits of the connections into the file descriptors of the process.
namespace muster::app {
namespace {

/// File descriptors for other uses than connections: standard streams, the loop, the listener, the data directory, and
/// files that are read occasionally.
constexpr std::size_t open_files_reserved = 64;

}  // namespace

net::Limits Server::limits_within_open_files() {
  net::Limits limits = net_limits(configuration_.settings);
  limits.may_be_large = [this](const api::Request& head) { return apis_.eureka().is_batch(head); };
  limits.too_large = [this](const core::Caller& caller) {
    access_.warn(caller, "batch refused", "it is too large; raise http.body_bytes above 16 MiB");
  };
  std::size_t reserved = open_files_reserved;
  for (const parts::PartKind& kind : parts::Parts::configured(configuration_.settings))
    reserved += parts::open_files_granted(kind.open_files, open_files_max_);
  const std::size_t available =
      open_files_max_ > 2 * reserved ? open_files_max_ - reserved : std::max<std::size_t>(open_files_max_ / 2, 1);
  // Refused connections need a descriptor too, until their clients have read the 503.
  const std::size_t served = available - std::min(limits.refused_kept, available / 8);
  if (limits.connections > served) {
    log_->info(
        "http.connections={} is too many for the limit of {} open files; using {}. To allow more, raise that limit "
        "(ulimit -n, LimitNOFILE)",
        limits.connections, open_files_max_, served);
    limits.connections = served;
    limits.is_capped_by_open_files = true;
  }
  limits.refused_kept = std::min(limits.refused_kept, available - limits.connections);
  return limits;
}

}  // namespace muster::app
