#pragma once

#include <string>
#include <string_view>

#include "config/keys.hpp"

// Error messages for names that are not keys. They help the user to find the right one.
namespace muster::config {

/// Whether `name` is a section, such as "lease".
bool is_section(std::string_view name, Keys keys);

/// Returns the message for a name in a file, which must include its section. Examples: `unknown key "listne"; did you
/// mean "listen"?`, `"lease" is a section, …`.
std::string unknown_key(std::string_view name, Keys keys);

/// The same for an environment variable that begins with MUSTER_. Suggests names of variables.
std::string unknown_variable(std::string_view name, Keys keys);

}  // namespace muster::config
