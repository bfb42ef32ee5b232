#pragma once

#include <string>
#include <utility>

#include "server/parts/interface/reporter.hpp"

// How the owner of a file reports that it cannot use it. `file` is a short name, such as "tokens".
namespace muster::app {

inline parts::Metric file_error_metric(const std::string& file, bool fails) {
  return {"muster_file_error",
          "1 while the node cannot use this file; the log says why.",
          "file",
          {{file, fails ? 1.0 : 0.0}}};
}

inline peer::Fault unusable_file_fault(const std::string& file, std::string detail) {
  return {"MusterFileUnusable", "cannot use its " + file + " file", std::move(detail)};
}

}  // namespace muster::app
