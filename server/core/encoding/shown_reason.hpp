#pragma once

#include <string_view>

#include "server/core/encoding/drain_ledger.hpp"
#include "server/core/encoding/override_texts.hpp"

namespace muster::core {

/// The reason of a record's override as its callers have written it. A summary has already dropped their escapes.
inline std::string_view shown_reason(const Override& override_) {
  return is_summary(override_) ? override_.reason : reason_as_written(override_.reason);
}

}  // namespace muster::core
