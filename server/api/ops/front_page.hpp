#pragma once

#include <string>
#include <string_view>

namespace muster::api::ops {

/// The page at /, as plain text: the first commands to try, and a list of all paths. `host` is the Host header as sent.
std::string front_page(std::string_view host, bool secure);

}  // namespace muster::api::ops
