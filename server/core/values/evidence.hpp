#pragma once

#include <cstdint>
#include <string_view>

#include "proto/model/record.hpp"

namespace muster::core {

/// What a node knows about the life of an instance: the rows of the table in docs/concepts.md. See liveness.hpp.
enum class Evidence : std::uint8_t {
  crashed,
  renewed,
  late,
  port_open,
  port_closed,
  service_short,
  not_probed,
  // Of checked instances:
  check_pending,
  check_passed,
  check_failed,
  check_late,
  check_silent,
  check_short,
  not_checked,
};

/// The name in the API.
std::string_view to_string(Evidence evidence);
/// A sentence for operators.
std::string_view reason_of(Evidence evidence);
/// Why an instance is presumed dead.
std::string_view reason_of_presumption(const model::Record& record);

}  // namespace muster::core
