#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "server/core/values/known_port.hpp"
#include "server/store/file.hpp"

namespace muster::app {

/// The file `known-ports` in the data directory has two little-endian numbers of 64 bits for each core::KnownPort. It
/// is only a cache, and each entry checks itself. So an unreadable file counts as empty.
std::vector<core::KnownPort> read_known_ports(const std::string& data_directory);
store::Problem write_known_ports(const std::string& data_directory, const std::vector<core::KnownPort>& ports);

/// The content of that file, which a backup has too.
std::string encode_known_ports(std::span<const core::KnownPort> ports);
std::vector<core::KnownPort> decode_known_ports(std::string_view content);

}  // namespace muster::app
