#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "proto/model/split.hpp"

// What a client tells the nodes about its calls. See client/CONTRACT.md.
namespace muster::model {

inline constexpr std::size_t report_services_max = 100;
inline constexpr std::size_t report_ejected_max = 100;
inline constexpr std::size_t report_caller_bytes_max = 128;
inline constexpr std::uint64_t report_count_max = 1'000'000'000;

struct VersionCalls {
  std::string version;  ///< empty for all versions that the split does not name
  CallCounts counts;    ///< since the caller's last report

  bool operator==(const VersionCalls&) const = default;
};

struct ServiceReport {
  std::string service;
  std::vector<std::string> ejected;  ///< the ids of all instances that the caller avoids now
  std::vector<VersionCalls> calls;

  bool operator==(const ServiceReport&) const = default;
};

struct CallerReport {
  std::string caller;  ///< differs for each process
  std::vector<ServiceReport> services;

  bool operator==(const CallerReport&) const = default;
};

}  // namespace muster::model
