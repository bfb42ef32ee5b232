#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace muster::consul {

/// The hash of a body for its Index. Each piece must consist of whole objects of write.hpp, or of punctuation.
///
/// It must equal that of 0.7.0: during an upgrade, a client asks nodes of both releases in turn, and waits only if both
/// have the same hash. It leaves out the fields of an object from CreateIndex on, and a node's addresses by family. All
/// of that follows from the rest.
std::uint64_t hash_of_list(std::span<const std::string_view> pieces);

}  // namespace muster::consul
