#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "server/core/encoding/fields.hpp"

namespace muster::core {

struct Entry;

/// What a node knows about the life of an instance: the rows of the table in docs/reference/evidence.md. See
/// verdict.hpp.
enum class Evidence : std::uint8_t {
  crashed,
  renewed,
  late,
  port_open,
  port_closed,
  service_short,
  not_probed,
  succeeded,
  host_silent,  ///< also of checked instances
  // Of checked instances:
  check_pending,
  check_passed,
  check_failed,
  check_late,
  check_silent,
  check_short,
  check_suspected,
  check_succeeded,
  check_unknown,
  not_checked,
};

/// What follows if another instance seems to have taken the address and port. See successors.hpp.
enum class Succession : std::uint8_t { none, warns, hides };

/// The name in the API.
std::string_view to_string(Evidence evidence);
/// A sentence for operators.
std::string_view reason_of(Evidence evidence);
std::string_view reason_of(ProbeObstacle obstacle);
/// Why an instance is presumed dead.
std::string_view reason_of_presumption(const Entry& entry);

struct NotProbed {
  ProbeObstacle obstacle = ProbeObstacle::none;
  WallMs since_ms = 0;  ///< 0 if the obstacle is a matter of the node, not of the instance
};

struct SuspectedInstance {
  model::Key key;
  model::Key successor;  ///< empty if the reader may not see it
};

/// Services whose callers may suffer from what the nodes have decided. The names are ordered.
struct TroubledServices {
  std::vector<std::string> checks_time_out;  ///< most instances that are UP have a check without a response
  std::vector<std::string> mostly_silent;    ///< silence hides more instances than are UP
  std::vector<std::string> address_taken;    ///< a checked instance has a successor; or a lease has, and none is UP
  std::vector<SuspectedInstance> suspected;  ///< those checked instances
};

}  // namespace muster::core
