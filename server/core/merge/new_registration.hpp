#pragma once

#include "server/core/merge/draft.hpp"
#include "server/core/values/command.hpp"

// What a registration does to the rest of its record. In each step, `record` has the new registration already, and
// replaces `before`. Registrations::accept() has their order.
namespace muster::core {

/// A status of an earlier life ends, and the registration may bring one. Drains stay.
void settle_status_override(Draft& record, const Record& before, const Register& command, const std::string& by);
/// For an instance that is or was checked: lets the registration and its checks beat earlier writes at other nodes.
void date_and_log_checks(Record& record, const Record& before, const Register& command);
/// For a lease: lets the registration beat an earlier cancel at another node, unless its process is stopping.
void set_restart(Record& record, const Register& command);
/// Patches stay while the instance is live, but some follow the registered values.
void adapt_patches(Record& record, const Record& before, const Register& command);
/// After a cancel or an eviction: ends the patches and fields of the earlier life, apart from what is inherited.
void begin_new_life(Draft& record, const Record& before, const Register& command);

}  // namespace muster::core
