#include "tests/sim/cluster/callers/figures.hpp"

#include <cmath>
#include <iomanip>
#include <sstream>
#include <stdexcept>
#include <tuple>

#include "tests/sim/cluster/callers/scenes.hpp"

namespace muster::sim::callers {
namespace {

bool is_selected(std::string_view kind, std::string_view which) {
  if (which == "scenes") return find_scene(kind) != nullptr;
  if (which == "+leases") return find_scene(kind) == nullptr && kind.find('+') == std::string_view::npos;
  if (which.starts_with('+')) return kind.ends_with(which);
  return which.empty() || which == "further" || kind == which;
}

std::string rounded(double seconds) {
  return std::to_string(std::llround(seconds));
}

std::string row_name(const std::string& kind, bool probes) {
  std::ostringstream out;
  out << std::left << std::setw(30) << kind << std::setw(10) << (probes ? "probes" : "no-probes");
  return out.str();
}

Harm harm_of(const Harms& harms, std::size_t size) {
  const auto place = harms.find(size);
  return place == harms.end() ? Harm{} : place->second;
}

double lasting(const Harm& harm) {
  return harm.missing - harm.returning;
}

void print_worse_cells(std::ostream& out, const Figures& before, const Figures& now) {
  struct Cell {
    double before = 0, now = 0, worst = 0;
    std::uint64_t seed = 0;
  };
  std::map<std::tuple<std::string, bool, std::size_t>, Cell> cells;
  for (const auto& [trial, harms] : now)
    for (const std::size_t size : service_sizes) {
      Cell& cell = cells[{trial.kind, trial.probes, size}];
      const double was = lasting(harm_of(before.at(trial), size)), is = lasting(harm_of(harms, size));
      cell.before += was;
      cell.now += is;
      if (is - was > cell.worst) cell.worst = is - was, cell.seed = trial.seed;
    }
  for (const auto& [key, cell] : cells)
    if (const auto& [kind, probes, size] = key; cell.now > cell.before)
      out << "worse: " << row_name(kind, probes) << "size " << size << ": missing " << rounded(cell.before) << " -> "
          << rounded(cell.now) << ", most in seed " << cell.seed << " (+" << rounded(cell.worst) << ")\n";
}

}  // namespace

Figures measure(std::uint64_t seeds, std::string_view which) {
  Figures figures;
  for (const Trial& trial : which == "further" ? further_trials(seeds) : all_trials(seeds))
    if (is_selected(trial.kind, which)) figures[trial] = run(trial);
  if (figures.empty()) throw std::invalid_argument("no trial matches these seeds and '" + std::string(which) + "'");
  return figures;
}

void write_figures(std::ostream& out, const Figures& figures) {
  out << std::setprecision(12);
  for (const auto& [trial, harms] : figures) {
    out << trial.name();
    for (const auto& [size, harm] : harms)
      out << "  " << size << ' ' << harm.missing << ' ' << harm.dead << ' ' << harm.empty << ' ' << harm.returning;
    out << '\n';
  }
}

Figures read_figures(std::istream& in) {
  Figures figures;
  for (std::string line; std::getline(in, line);) {
    if (line.starts_with('#')) continue;
    std::istringstream words(line);
    Trial trial;
    std::string probes;
    bool whole = static_cast<bool>(words >> trial.kind >> probes >> trial.seed);
    trial.probes = probes == "probes";
    Harms& harms = figures[trial];
    for (std::size_t size = 0; whole && words >> size;)
      whole = static_cast<bool>(words >> harms[size].missing >> harms[size].dead >> harms[size].empty >>
                                harms[size].returning);
    if (!whole || !words.eof()) throw std::runtime_error("this is not a line of figures: " + line);
  }
  return figures;
}

Totals totals(const Figures& figures) {
  Totals out;
  for (const auto& [trial, harms] : figures)
    for (const std::size_t size : service_sizes) out[{trial.kind, trial.probes}] += harm_of(harms, size);
  return out;
}

void print_table(std::ostream& out, const Figures& figures) {
  constexpr int width = 22;
  std::map<std::pair<std::string, bool>, Harms> rows;
  for (const auto& [trial, harms] : figures)
    for (const std::size_t size : service_sizes) rows[{trial.kind, trial.probes}][size] += harm_of(harms, size);
  out << "seconds missing/dead UP/empty           ";
  for (const std::size_t size : service_sizes) out << std::setw(width) << "size " + std::to_string(size);
  for (const auto& [key, harms] : rows) {
    out << '\n' << row_name(key.first, key.second);
    for (const auto& [size, harm] : harms)
      out << std::setw(width) << ' ' + rounded(harm.missing) + '/' + rounded(harm.dead) + '/' + rounded(harm.empty);
  }
  out << '\n';
}

bool misses_more(const Harm& before, const Harm& now) {
  return lasting(now) > lasting(before) * noise;
}

bool print_comparison(std::ostream& out, const Figures& before, const Figures& now) {
  constexpr int width = 20;
  Figures same_trials;
  for (const auto& [trial, harms] : now) {
    if (!before.contains(trial)) throw std::runtime_error("the earlier figures lack the trial " + trial.name());
    same_trials[trial] = before.at(trial);
  }
  const Totals earlier = totals(same_trials);
  bool holds = true;
  out << "seconds, before -> now                  ";
  for (const char* title : {"missing", "of it, returning", "dead UP", "empty"}) out << std::setw(width) << title;
  out << '\n';
  for (const auto& [key, is] : totals(now)) {
    const Harm& was = earlier.at(key);
    out << row_name(key.first, key.second);
    for (const auto part : {&Harm::missing, &Harm::returning, &Harm::dead, &Harm::empty})
      out << std::setw(width) << ' ' + rounded(was.*part) + " -> " + rounded(is.*part);
    out << (misses_more(was, is) ? "  WORSE\n" : "\n");
    holds = holds && !misses_more(was, is);
  }
  print_worse_cells(out, same_trials, now);
  return holds;
}

}  // namespace muster::sim::callers
