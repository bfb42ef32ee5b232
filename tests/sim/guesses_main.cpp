// Takes out each guess of the daemon in turn, and prints what callers lose by that. README.md has the method.
#include <algorithm>
#include <cmath>
#include <exception>
#include <functional>
#include <iostream>
#include <map>
#include <set>
#include <stdexcept>
#include <string>
#include <vector>

#include <boost/describe/enumerators.hpp>
#include <boost/mp11/algorithm.hpp>

#include "tests/sim/cluster/callers/trial.hpp"
#include "tests/sim/cluster/healing/trial.hpp"
#include "tests/sim/rule_switches.hpp"

namespace muster::sim {
namespace {

struct Loss {
  double missing_s = 0, dead_s = 0;
  double unhealed = 0;  ///< trials that the judge of healing has failed
};

struct JudgedTrial {
  std::string kind;
  std::function<Loss()> run;
  Loss with_all_guesses = {};
  decltype(GuessSwitch::asked) asked = {};
};

Loss loss_of_callers(const callers::Trial& trial) {
  callers::Harm sum;
  for (const auto& [size, harm] : callers::run(trial)) sum += harm;
  return {.missing_s = sum.missing - sum.returning, .dead_s = sum.dead};
}

Loss loss_of_healing(std::uint64_t seed) {
  try {
    healing::Tally tally;
    healing::run_trial(seed, tally);
    return {};
  } catch (const std::runtime_error&) {
    return {.unhealed = 1};
  }
}

std::vector<JudgedTrial> run_with_all_guesses(std::uint64_t caller_seeds, std::uint64_t healing_seeds) {
  std::vector<JudgedTrial> trials;
  for (const auto& group : {callers::all_trials(caller_seeds), callers::further_trials(caller_seeds)})
    for (const callers::Trial& trial : group)
      trials.push_back({trial.kind + (trial.probes ? "" : "/no-probes"), [trial] { return loss_of_callers(trial); }});
  for (std::uint64_t seed = 1; seed <= healing_seeds; ++seed)
    trials.push_back({"healing", [seed] { return loss_of_healing(seed); }});
  std::cout << "running " << trials.size() << " trials with all guesses\n" << std::flush;
  Loss sum;
  for (JudgedTrial& trial : trials) {
    guess_switch() = {};
    const Loss loss = trial.with_all_guesses = trial.run();
    trial.asked = guess_switch().asked;
    sum = {sum.missing_s + loss.missing_s, sum.dead_s + loss.dead_s, sum.unhealed + loss.unhealed};
  }
  std::cout << "with all: missing " << std::llround(sum.missing_s) << ", dead " << std::llround(sum.dead_s)
            << ", unhealed " << sum.unhealed << '\n';
  return trials;
}

/// Prints the sum, and the kind of fault that has become worst.
void print_change(const char* title, const std::map<std::string, double>& by_kind) {
  double sum = 0;
  for (const auto& [kind, change] : by_kind) sum += change;
  std::cout << ", " << title << ' ' << std::llround(sum);
  const auto worst = std::ranges::max_element(by_kind, {}, [](const auto& item) { return item.second; });
  if (worst != by_kind.end() && worst->second >= 1)
    std::cout << " (" << worst->first << ' ' << std::llround(worst->second) << ')';
}

void print_loss_without(core::Guess guess, const char* name, const std::vector<JudgedTrial>& trials) {
  guess_switch().taken_out = guess;
  std::map<std::string, double> missing_s, dead_s;
  double unhealed = 0;
  std::size_t repeated = 0;
  for (const JudgedTrial& trial : trials) {
    if (!trial.asked[static_cast<std::size_t>(guess)]) continue;
    ++repeated;
    const Loss loss = trial.run();
    missing_s[trial.kind] += loss.missing_s - trial.with_all_guesses.missing_s;
    dead_s[trial.kind] += loss.dead_s - trial.with_all_guesses.dead_s;
    unhealed += loss.unhealed - trial.with_all_guesses.unhealed;
  }
  std::cout << "without " << name << ": trials " << repeated << std::showpos;
  print_change("missing", missing_s);
  print_change("dead", dead_s);
  std::cout << ", unhealed " << unhealed << std::noshowpos << '\n' << std::flush;
}

void measure(const std::vector<std::string>& words) {
  if (words.size() < 2) throw std::invalid_argument("two numbers of seeds are needed");
  std::set<std::string> unknown(words.begin() + 2, words.end());
  std::map<core::Guess, const char*> chosen;
  boost::mp11::mp_for_each<boost::describe::describe_enumerators<core::Guess>>([&](auto each) {
    if (words.size() == 2 || unknown.erase(each.name) > 0) chosen[each.value] = each.name;
  });
  if (!unknown.empty()) throw std::invalid_argument("no guess has the name " + *unknown.begin());
  const std::vector<JudgedTrial> trials = run_with_all_guesses(std::stoull(words[0]), std::stoull(words[1]));
  for (const auto& [guess, name] : chosen) print_loss_without(guess, name, trials);
}

}  // namespace
}  // namespace muster::sim

int main(int count, char** arguments) {
  try {
    muster::sim::measure({arguments + 1, arguments + count});
    return 0;
  } catch (const std::exception& failure) {
    std::cerr << "sim_guesses: " << failure.what() << "\nusage: sim_guesses CALLER_SEEDS HEALING_SEEDS [GUESS...]\n";
    return 2;
  }
}
