#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "client/sync/compare/compare.hpp"
#include "muster/admin.hpp"

namespace muster::sync {

struct Task {
  std::string service = {};
  Step step = {};
};

struct Outcome {
  std::size_t made = 0;
  std::size_t failed = 0;
  std::vector<std::string> errors = {};  ///< Sentences for the log.
  bool unavailable = false;              ///< The side as a whole has failed. The remaining tasks were not tried.
};

/// Makes steps at either side, and waits for the results. One thread uses it.
class Writer {
 public:
  /// Requests to muster go over as many connections as there are `admins`.
  Writer(std::vector<Admin> admins, Registry& other) : admins_(std::move(admins)), other_(other) {}

  Outcome write(Side side, std::span<const Task> tasks);

 private:
  Outcome write_muster(std::span<const Task> tasks);
  Outcome write_other(std::span<const Task> tasks);

  std::vector<Admin> admins_;
  Registry& other_;
};

}  // namespace muster::sync
