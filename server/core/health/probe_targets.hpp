#pragma once

#include <cstdint>
#include <optional>

#include "server/core/base/settings.hpp"
#include "server/core/catalog/slot.hpp"
#include "server/core/values/probe.hpp"

// Where the probes of a live instance go.
namespace muster::core {

/// Whether the instance has no lease, and no check that could ever fail by itself. Its owner has not asked for
/// connections to its port, and some servers, such as MySQL, block a host that makes many. So its host is pinged.
bool is_unchecked(const Record& record);

/// Empty unless its address is that of a host.
std::optional<ProbeTarget> host_of(const Record& record);
/// The port that the instance's check connects to, or else a port that it has registered.
std::optional<ProbeTarget> port_of(const Record& record, bool is_second);
/// Tells peers which port is meant. An instance without a port has the hash of its address.
std::uint64_t hash_of_port(const Record& record, bool is_second);

/// These return nothing if the instance has no such target, or if the settings do not allow the probe.
std::optional<ProbeTarget> allowed_port(const Slot& slot, const Settings& settings);
std::optional<ProbeTarget> allowed_host(const Slot& slot, const Settings& settings);

}  // namespace muster::core
