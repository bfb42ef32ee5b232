#pragma once

#include <optional>

#include "proto/v1/read.hpp"
#include "server/api/v1/native_api.hpp"
#include "server/core/values/command.hpp"

// An application that reaches its node over loopback registers as 127.0.0.1: its request comes from there, and the
// libraries send the address of their route to the node. Other hosts would then call themselves. So it gets the address
// of the node's host, if Settings::address_for_other_hosts has one.
namespace muster::api::v1 {

/// A checked instance keeps an address that it has given, or whose replacement the nodes may not check.
void replace_loopback(muster::v1::Registration& registration, const core::Caller& caller, const Settings& settings);

/// An application may register as STARTING before it opens its port, and then report only its status. Returns the
/// registration that replaces its address before `change` makes it UP.
std::optional<core::Register> replace_loopback(const core::Entry& entry, const core::SetStatus& change,
                                               const core::Caller& caller, const Settings& settings);

}  // namespace muster::api::v1
