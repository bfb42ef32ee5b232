#pragma once

#include <string>
#include <vector>

#include "proto/v1/json_writer.hpp"
#include "server/app/events/flapping.hpp"

// How GET /v1/alerts shows the instances that flap.
namespace muster::app {

struct FlappingInstance {
  std::string service;
  FailureSeries series;
  std::string current_version = {};  ///< only if it runs another version now than the one that has failed
  bool is_version_replaced = false;  ///< no instance of its service runs that one any more
};

/// The worst instance of each service comes first, so that one service cannot push the others out of a short list.
void order_by_urgency(std::vector<FlappingInstance>& instances);

/// `payments p2 (3.1.0 → 3.2.0) has crashed 13 times`.
std::string flapping_text(const FlappingInstance& instance);

/// Writes the members `flapping` and `flapping_total`.
void write_flapping(v1::JsonWriter& out, const std::vector<FlappingInstance>& instances);

}  // namespace muster::app
