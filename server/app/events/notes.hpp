#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "proto/v1/json_writer.hpp"
#include "server/core/base/time.hpp"

// What pages nobody, but explains an incident: a host that has died, or a deployment that has failed while old
// instances still serve. Without these notes, the registry looks well as soon as the instances are gone.
namespace muster::app {

inline constexpr std::chrono::milliseconds loss_memory = std::chrono::hours(1);

/// An instance that has left against its will.
struct Loss {
  std::string service;
  std::string id;
  std::string address;
  std::string host_name;
  std::string failure;     ///< how its program has ended; empty if only its heartbeats have stopped
  core::WallMs at_ms = 0;  ///< of its crash, or else of its removal
  std::string version = {};
  bool may_be_more = false;          ///< not all events of that time were read
  bool is_version_replaced = false;  ///< no instance of its service runs that version any more
};

struct Starting {
  std::string service;
  std::string id;
  core::WallMs since_ms = 0;
};

struct NoteFacts {
  std::vector<Loss> losses;
  std::vector<Starting> starting;
};

/// Writes the array `notes` of GET /v1/alerts.
void write_notes(v1::JsonWriter& out, const NoteFacts& facts, core::WallMs now_ms);

/// `orders o1`, but only `orders-1` if the id names its service.
std::string instance_label(const std::string& service, const std::string& id);

/// Joins the first names, and counts the others.
std::string some_names(const std::vector<std::string>& names, std::size_t shown_max = 5);

}  // namespace muster::app
