#pragma once

namespace muster::app {

/// The version of muster, such as "0.1.0".
const char* version();

/// The compiler and build type, such as "GNU 12.2.0 Release".
const char* build();

}  // namespace muster::app
