#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "proto/v1/read.hpp"
#include "server/api/access/access.hpp"
#include "server/core/values/command.hpp"

// What the server adds to a registration: a missing id, and warnings.
namespace muster::api::v1 {

/// Picks the id for a POST: ADDRESS:PORT, so that a POST that is sent twice registers one instance. Without a port, the
/// id is 32 random hexadecimal digits.
std::string pick_id(const model::Instance& instance);

/// Tells operators if the registration that was read is about to be refused because of a setting.
void note_refusal_by_setting(Access& access, const Request& request,
                             const muster::v1::Read<muster::v1::Registration>& read);

/// What the client requested. warnings_of() compares it with what was registered.
struct Requested {
  model::LeaseRequest lease;
  bool address_given = false;
  bool got_proxy_address = false;  ///< the address is that of a trusted proxy, which named no client
};

/// One sentence for each difference between what the client requested and what was registered.
std::vector<std::string> warnings_of(const core::Key& key, const Requested& requested,
                                     std::string_view recorded_address, const core::Outcome& outcome, bool may_read);

}  // namespace muster::api::v1
