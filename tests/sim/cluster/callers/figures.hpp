#pragma once

#include <cstdint>
#include <iosfwd>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "tests/sim/cluster/callers/trial.hpp"

namespace muster::sim::callers {

using Figures = std::map<Trial, Harms>;

/// Runs the seeds from 1 to `seeds`. `which` is a Trial::kind, a group ("scenes", "+leases", "+checks" or "+ttls"),
/// or empty for all_trials(). "further" selects further_trials(). Throws std::invalid_argument if no trial matches.
Figures measure(std::uint64_t seeds, std::string_view which = {});

/// Writes a line for each trial: its name, and then `size missing dead empty returning` for each harmed service.
void write_figures(std::ostream& out, const Figures& figures);
/// Skips lines that begin with '#'. Throws std::runtime_error if a line is malformed.
Figures read_figures(std::istream& in);

/// The sums for each kind, without and with probes.
using Totals = std::map<std::pair<std::string, bool>, Harm>;
Totals totals(const Figures& figures);

/// Any change of a core moves some events past a poll or a look. Figures within this factor count as equal.
inline constexpr double noise = 1.01;

/// Whether `now` misses instances for longer, apart from those that are returning.
bool misses_more(const Harm& before, const Harm& now);

/// Prints a row for each kind with and without probes, and a column for each size of a service.
void print_table(std::ostream& out, const Figures& figures);
/// Prints the totals side by side, and then each cell of the table in which `now` misses more, with its worst trial.
/// Returns false if a total misses_more(). Throws std::runtime_error if `before` lacks a trial.
bool print_comparison(std::ostream& out, const Figures& before, const Figures& now);

}  // namespace muster::sim::callers
