#pragma once

#include "tests/sim/cluster/healing/instance.hpp"
#include "tests/sim/cluster/healing/site/messages.hpp"

// The writes of each API, as its clients and operators send them.
namespace muster::sim::healing {

/// `started_ms` is the wall-clock time at which the process has started, or has last found itself unregistered.
Call registration_of(const Instance& instance, std::int64_t started_ms);
Call heartbeat_of(const Instance& instance, std::int64_t started_ms);
Call deregistration_of(const Instance& instance, std::int64_t started_ms);
Call setting_of(const Instance& instance, Part part, int value);
/// Changes metadata that decides nothing.
Call note_for(const Instance& instance, int number);
/// These use the native API to make an instance look like one of Consul's, whose host is in maintenance.
Call lookalike_of(const Instance& instance);
Call drain_like_maintenance(const Instance& instance);

}  // namespace muster::sim::healing
