#pragma once

#include <cstdint>

#include "proto/model/weight.hpp"
#include "server/core/values/view.hpp"

// The weight of an instance, with its patches. `payload` is that of the record. Any thread.
namespace muster::core {

/// Its own weight, whatever a split makes of that.
model::Weight weight_of(const Record& record, const model::PayloadView& payload);
/// The one of its two own weights that applies now.
std::uint32_t current_weight(const Record& record, const model::PayloadView& payload);

/// The same as readers see it.
std::uint32_t current_weight(const Entry& entry, const model::PayloadView& payload);

}  // namespace muster::core
