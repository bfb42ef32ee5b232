#pragma once

#include "proto/eureka/write.hpp"

// The JSON functions behind write.hpp.
namespace muster::eureka::json {

void write_full(std::string& out, const InstanceOut& instance);
void write_compact(std::string& out, const InstanceOut& instance);
void put_version_and_hash(std::string& out, std::string_view version, std::string_view hash);

}  // namespace muster::eureka::json
