#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "proto/model/caller_report.hpp"

// A node passes each report of a client on to its peers, so that all nodes see all callers. The core never sees it.
namespace muster::peer {

std::string encode_caller_report(const model::CallerReport& report);

/// Returns none for other kinds of messages, and for damaged ones.
std::optional<model::CallerReport> decode_caller_report(std::string_view bytes);

}  // namespace muster::peer
