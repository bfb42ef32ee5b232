#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "server/core/encoding/fields.hpp"

// A gateway is a server of another registry that passes on the requests of its clients: see Caller::gateway. What it
// sends may be late, repeated or out of order, so it counts for less than what a client sends itself.
//
// * **A registration** never replaces a newer one. After a cancel it needs a newer dirty timestamp, or a heartbeat that
//   was answered with "unknown". So a late copy does not bring back an instance that has ended.
// * **A cancel** does not say which registration it means, so it is never final: the next heartbeat repairs it.
// * **A client that has an incarnation** registers again if the last word was that of a gateway, which has none.
// * **The record names the gateway** of the last renewal, so that all nodes know where an instance renews.
namespace muster::core {

/// The live instances whose last renewal came through one gateway.
struct GatewayInstances {
  std::string gateway;
  std::size_t count = 0;
  std::vector<Key> examples;  ///< the first ones
};

/// Returns the gateway of the last renewal. Empty if the client itself has sent it.
inline std::string_view gateway_of(const Record& record) {
  return field::gateway.in(record).value.value_or("");
}
inline void set_gateway(Record& record, std::string_view gateway, const Version& version) {
  field::gateway.set(record, version, gateway.empty() ? std::nullopt : std::optional(gateway));
}

/// Whether the record ended with a cancel that a gateway has sent.
inline bool is_cancelled_by_gateway(const Record& record) {
  const Version cancel = field::cancel_by_gateway.in(record).version;
  return cancel && record.tombstone && cancel == record.tombstone->cancelled;
}

/// Whether the last write of the override, which may have ended it, came from a gateway.
inline bool is_override_of_gateway(const Record& record) {
  return record.override_ && record.override_->version < field::override_by_gateway.in(record).version;
}

}  // namespace muster::core
