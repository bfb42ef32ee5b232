#pragma once

#include <string_view>

namespace muster::sync {

// Each writes one line to the standard error, with control characters escaped. Any thread may call them.
void log_info(std::string_view text);
void log_warning(std::string_view text);

}  // namespace muster::sync
