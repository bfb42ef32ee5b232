#include <exception>
#include <iostream>
#include <string>

#include "tests/sim/cluster/healing/trial.hpp"

int main(int count, char** arguments) {
  if (count != 2 && count != 3) {
    std::cerr << "sim_healing SEED         tells the story of a seed\n"
                 "sim_healing FIRST LAST   runs these seeds, and lists those that fail\n";
    return 2;
  }
  muster::sim::healing::Tally tally;
  const std::uint64_t first = std::stoull(arguments[1]), last = std::stoull(arguments[count - 1]);
  std::uint64_t failed = 0;
  for (std::uint64_t seed = first; seed <= last; ++seed) {
    try {
      run_trial(seed, tally, count == 2 ? &std::cout : nullptr);
    } catch (const std::exception& fault) {
      ++failed;
      std::cout << "seed " << seed << ": " << fault.what() << std::flush;
    }
  }
  std::cout << failed << " of " << last - first + 1 << " seeds failed. " << tally.text();
  return failed == 0 ? 0 : 1;
}
