#include "server/core/base/rules.hpp"

#include "server/core/base/guesses.hpp"

namespace muster::core {

bool applies(Rule /*rule*/) {
  return true;
}

bool applies(Guess /*guess*/) {
  return true;
}

}  // namespace muster::core
