#pragma once

#include <cstdint>
#include <string_view>

namespace muster::core {

/// What a node knows about the life of an instance: the rows of the table in docs/concepts.md. See liveness.hpp.
enum class Evidence : std::uint8_t { crashed, renewed, late, port_open, port_closed, service_short, not_probed };

/// The name in the API.
std::string_view to_string(Evidence evidence);
/// A sentence for operators.
std::string_view reason_of(Evidence evidence);

}  // namespace muster::core
