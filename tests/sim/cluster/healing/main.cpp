#include <cstdlib>
#include <exception>
#include <iostream>

#include "tests/sim/cluster/healing/trial.hpp"

int main(int count, char** arguments) {
  const auto seed_at = [&](int place) -> std::uint64_t {
    return count == 2 || count == 3 ? std::strtoull(arguments[place], nullptr, 10) : 0;
  };
  const std::uint64_t first = seed_at(1), last = seed_at(count - 1);
  if (first == 0 || last < first) {
    std::cerr << "sim_healing SEED         tells the story of a seed\n"
                 "sim_healing FIRST LAST   runs these seeds, and lists those that fail\n";
    return 2;
  }
  muster::sim::healing::Tally tally;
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
