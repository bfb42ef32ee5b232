#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "server/core/values/update.hpp"

// The text that a watcher sends back as `Last-Event-ID` to continue where it was, at any node.
namespace muster::api::v1 {

/// Writes a cursor for a reader that has all writes that `known` covers. It has only characters that need no encoding
/// in URLs and headers. If the vector is long, the cursor has only its latest entries, so that it fits into a header.
/// Then the reader may get some instances again that it has already.
std::string write_cursor(const model::VersionVector& known, bool knows_more = false);

/// Returns nothing if the text is damaged, or has the format of another version.
std::optional<core::Position> read_cursor(std::string_view text);

}  // namespace muster::api::v1
