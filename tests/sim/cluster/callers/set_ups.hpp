#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "tests/sim/cluster/callers/site.hpp"

namespace muster::sim::callers {

/// The ordinary ways in which live instances share an address and a port.
enum class SetUp : std::uint8_t {
  ingress,      ///< playbooks and pods on other hosts register its address
  one_process,  ///< it registers several names, at least two of them with equal checks
  third_party,  ///< a platform on the same host registers the process once, beside the process's own client
  migration,    ///< the process registers through an old and a new client, under one name or two
};
inline constexpr std::array all_set_ups{SetUp::ingress, SetUp::one_process, SetUp::third_party, SetUp::migration};

std::string_view to_string(SetUp set_up);

/// Draws the names that each server of a set-up may have, in the order in which it gets them. They are two to four, and
/// their services have the numbers from `first_service` on. Checks run every one or two `interval_s`.
std::vector<Name> draw_names(SetUp set_up, std::size_t first_service, std::uint32_t interval_s, Random& random);

/// For a story.
std::string describe(const Name& name);

}  // namespace muster::sim::callers
