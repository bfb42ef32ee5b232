#pragma once

#include <stdexcept>

namespace muster::parts {

/// The node cannot start. what() explains why, and what to do.
class StartRefused : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

}  // namespace muster::parts
