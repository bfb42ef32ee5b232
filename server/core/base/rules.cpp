#include "server/core/base/rules.hpp"

namespace muster::core {

bool applies(Rule /*rule*/) {
  return true;
}

}  // namespace muster::core
