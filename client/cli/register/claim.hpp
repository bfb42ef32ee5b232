#pragma once

#include "client/cli/register/options.hpp"

namespace muster::cli {

/// Lets one command of this host at a time register an id with a port. A second start by mistake, whose program will
/// fail to get the port, would otherwise replace the first one's instance, and then cancel it.
class Claim {
 public:
  Claim() = default;
  ~Claim() { release(); }
  Claim(const Claim&) = delete;
  Claim& operator=(const Claim&) = delete;

  /// Returns false while another process has it. The kernel releases it when a process is killed.
  bool take(const RegisterOptions& options);
  void release();

 private:
  int socket_ = -1;
};

}  // namespace muster::cli
