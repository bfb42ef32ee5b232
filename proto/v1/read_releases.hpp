#pragma once

#include <string_view>

#include "proto/model/caller_report.hpp"
#include "proto/v1/read.hpp"

// Reads the bodies of the requests about releases.
namespace muster::v1 {

struct SplitRequest {
  model::Split split;
  bool is_forced = false;
};

Read<SplitRequest> read_split(std::string_view body, int depth_max);

/// Unlike other readers it skips unknown fields, since a client may be newer than the node.
Read<model::CallerReport> read_caller_report(std::string_view body, int depth_max);

}  // namespace muster::v1
