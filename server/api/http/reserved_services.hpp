#pragma once

// The nodes store some requests as tombstones of these services. Such a tombstone can affect every team, so only a role
// for all services covers them. The names are on disks and at peers.
namespace muster::api {

inline constexpr const char* consul_notes_service = "muster-consul-deregistrations";
inline constexpr const char* retirements_service = "muster-retirements";

}  // namespace muster::api
