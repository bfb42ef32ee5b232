#pragma once

#include <string>
#include <string_view>

// Each framework has its own records in etcd, and settings lie among them. These functions guess whether a key that a
// layout cannot read is an instance for some other program.
namespace muster::sync::etcd {

/// Whether the text is HOST:PORT, also as a part of a URL or after `tcp@`.
bool names_an_address(std::string_view text);

/// Whether the value names an address, or is a JSON object with a member such as `address` or `endpoints`.
bool describes_an_instance(const std::string& value);

}  // namespace muster::sync::etcd
