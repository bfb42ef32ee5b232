#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace muster::consul {

/// The hash of a body for its Index. Each piece must consist of whole objects of write.hpp, or of punctuation.
///
/// During an upgrade, a client asks nodes of two releases in turn, and waits only if both have the same hash. So it
/// leaves out what 0.4.0 did not send: the fields of an object from CreateIndex on, and a node's addresses by family.
/// All of that follows from the rest.
std::uint64_t hash_of_list(std::span<const std::string_view> pieces);

}  // namespace muster::consul
