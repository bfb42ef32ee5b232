#include "server/core/rules.hpp"

namespace muster::core {

bool applies(Rule /*rule*/) {
  return true;
}

}  // namespace muster::core
