#pragma once

#include <string>

#include "proto/consul/field_reader.hpp"

// Reads the definition of a check. Only for the files of this folder.
namespace muster::consul {

/// Leaves the kind `none` if the check is empty. No error and no warning repeats a URL or the value of a header, since
/// they may have a password.
bool read_check(FieldReader& in, Element value, model::Check& out, std::string& service_id);
bool read_state(FieldReader& in, Element value, model::CheckState& out);

}  // namespace muster::consul
