#pragma once

#include <vector>

#include "server/app/history/episodes.hpp"

// Makes a history short enough for one screen.
namespace muster::app::history {

/// Leaves out the episodes that are part of another, and folds what has happened to a host or to many services into
/// one line. Outages come first, then other problems, then routine; within each part the oldest.
std::vector<Episode> summary_of(const std::vector<Episode>& episodes, const Texts& texts);

/// Keeps the `count` lines of a summary that matter most, in their order. After a few outages, each kind of problem
/// gets a line before any gets a second.
std::vector<Episode> most_notable(std::vector<Episode> lines, std::size_t count);

}  // namespace muster::app::history
