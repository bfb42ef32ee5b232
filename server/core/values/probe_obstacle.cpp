#include "server/core/values/probe_obstacle.hpp"

#include <array>
#include <string>
#include <utility>

#include "server/core/values/extensions.hpp"
#include "server/core/values/write_times.hpp"

namespace muster::core {
namespace {

/// The values of the extension. They are stored, so they never change.
constexpr std::array<std::pair<ProbeObstacle, std::string_view>, 4> noted_names{{
    {ProbeObstacle::other_address, "address"},
    {ProbeObstacle::loopback, "loopback"},
    {ProbeObstacle::closed_port, "port"},
    {ProbeObstacle::closed_to_witness, "witness"},
}};

}  // namespace

std::string_view reason_of(ProbeObstacle obstacle) {
  switch (obstacle) {
    case ProbeObstacle::none:
      break;
    case ProbeObstacle::disabled:
      return "crash_detection.enabled is false";
    case ProbeObstacle::no_port:
      return "it has registered no port";
    case ProbeObstacle::no_ip_address:
      return "its address is not the IP address of a host";
    case ProbeObstacle::no_witness:
      return "this node has no link to a second node, which must confirm a crash";
    case ProbeObstacle::other_address:
      return "it calls from another address than it has registered, and crash_detection.allow does not list its "
             "network";
    case ProbeObstacle::loopback:
      return "it has registered a loopback address, and crash_detection.allow does not list that";
    case ProbeObstacle::closed_port:
      return "its home node could not connect to a registered port, or the connection was closed at once";
    case ProbeObstacle::closed_to_witness:
      return "the second node, which must confirm a crash, could not connect to its port, or may not";
    case ProbeObstacle::queued:
      return "it waits for its first probe, since more instances are new than crash_detection.probes_per_second allows";
  }
  return {};
}

std::optional<NotProbed> noted_obstacle(const Record& record) {
  const MetadataOverride* noted = find_extension(record, obstacle_extension);
  if (!noted) return std::nullopt;
  for (const auto& [obstacle, name] : noted_names)
    if (noted->value == name) return NotProbed{obstacle, time_of_write(record, noted->version)};
  return NotProbed{};
}

void note_obstacle(Record& record, ProbeObstacle obstacle, const Version& version) {
  MetadataOverride noted{version, std::nullopt};
  for (const auto& [known, name] : noted_names)
    if (known == obstacle) noted.value = std::string(name);
  set_extension(record, obstacle_extension, std::move(noted));
}

}  // namespace muster::core
