#pragma once

#include <optional>
#include <string>

#include "proto/peer/message.hpp"
#include "proto/peer/notices.hpp"
#include "server/core/values/command.hpp"

// Until a snapshot has it, a retirement is kept like any durable write: as a tombstone of a reserved service.
namespace muster::app {

core::Cancel command_to_store(peer::RetiredKind kind, const std::string& name, core::WallMs now_ms);
/// Nothing for any other record.
std::optional<peer::Retirement> retirement_in(const peer::KeyedRecord& item, core::WallMs now_ms);

}  // namespace muster::app
