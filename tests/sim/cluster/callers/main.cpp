#include <exception>
#include <fstream>
#include <iostream>
#include <stdexcept>
#include <string>
#include <vector>

#include "tests/sim/cluster/callers/limits.hpp"
#include "tests/sim/cluster/callers/shared_ports.hpp"

namespace muster::sim::callers {
namespace {

constexpr std::string_view usage = R"(usage: sim_callers COMMAND
  measure SEEDS [KIND]                print the figures of each trial; KIND may be scenes, +leases, +checks, +ttls, further
  judge RELEASE NOW                   compare with the figures of 0.3.0; exit with 1 if NOW exceeds a limit
  table FILE                          sum such figures by kind of fault and size of service
  compare BEFORE NOW                  compare two files; exit with 1 if NOW misses more in a kind
  story KIND probes|no-probes SEED    print what happens in one trial
  shared-ports SEEDS                  run random faults at shared ports; exit with 1 if a live instance stays missing
  story shared-ports SEED             print what happens in one of these seeds
)";

Figures figures_in(const std::string& path) {
  std::ifstream file(path);
  if (!file) throw std::runtime_error("cannot read " + path);
  return read_figures(file);
}

int execute(const std::vector<std::string>& words) {
  const auto is = [&](std::string_view name, std::size_t arguments) {
    return words.size() == arguments + 1 && words[0] == name;
  };
  if (is("measure", 1) || is("measure", 2)) {
    write_figures(std::cout, measure(std::stoull(words[1]), is("measure", 2) ? words[2] : ""));
  } else if (is("table", 1)) {
    print_table(std::cout, figures_in(words[1]));
  } else if (is("compare", 2)) {
    return print_comparison(std::cout, figures_in(words[1]), figures_in(words[2])) ? 0 : 1;
  } else if (is("judge", 2)) {
    return print_verdicts(std::cout, figures_in(words[1]), figures_in(words[2])) ? 0 : 1;
  } else if (is("story", 3) && (words[2] == "probes" || words[2] == "no-probes")) {
    const Trial trial{words[1], words[2] == "probes", std::stoull(words[3])};
    write_figures(std::cout, {{trial, run(trial, &std::cout)}});
  } else if (is("shared-ports", 1)) {
    return print_shared_ports(std::cout, std::stoull(words[1])) ? 0 : 1;
  } else if (is("story", 2) && words[1] == "shared-ports") {
    const SharedPortsResult result = run_shared_ports(std::stoull(words[2]), &std::cout);
    std::cout << result.describe();
  } else {
    std::cerr << usage;
    return 2;
  }
  return 0;
}

}  // namespace
}  // namespace muster::sim::callers

int main(int count, char** arguments) {
  try {
    return muster::sim::callers::execute({arguments + 1, arguments + count});
  } catch (const std::exception& failure) {
    std::cerr << "sim_callers: " << failure.what() << '\n';
    return 2;
  }
}
