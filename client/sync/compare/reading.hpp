#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "client/sync/compare/state.hpp"
#include "client/sync/layout.hpp"

namespace muster::sync {

/// Reads a key of the other registry with its layout, checks that muster can hold the entry, and finds its mark.
Result<std::optional<Item>> read_item(const Link& link, const Layout& layout, const std::string& key,
                                      const std::string& value);

/// Whether the link covers a service, whose name is in lower case. In a pattern, `*` stands for any text.
bool covers(const Link& link, std::string_view service);

}  // namespace muster::sync
