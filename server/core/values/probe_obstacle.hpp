#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "server/core/values/record.hpp"

// Why a crash of an instance would not be detected. Some obstacles only its home node can know. It notes these in an
// extension of the record, so that an operator may ask any node.
namespace muster::core {

inline constexpr std::string_view obstacle_extension = "not_probed";

enum class ProbeObstacle : std::uint8_t {
  none,
  disabled,
  no_port,
  no_ip_address,
  no_witness,
  other_address,
  loopback,
  closed_port,
  closed_to_witness,
  queued,
};

/// Returns a sentence for operators.
std::string_view reason_of(ProbeObstacle obstacle);

struct NotProbed {
  ProbeObstacle obstacle = ProbeObstacle::none;
  WallMs since_ms = 0;  ///< 0 if the obstacle is a matter of the node, not of the instance
};

/// Returns what the home node has noted last, or nothing if it has never noted anything.
std::optional<NotProbed> noted_obstacle(const Record& record);
void note_obstacle(Record& record, ProbeObstacle obstacle, const Version& version);

}  // namespace muster::core
