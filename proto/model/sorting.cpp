#include "proto/model/sorting.hpp"

#include <algorithm>
#include <numeric>

namespace muster::model {

std::vector<std::size_t> sorted_positions(std::size_t count,
                                          const std::function<bool(std::size_t, std::size_t)>& less) {
  std::vector<std::size_t> positions(count);
  std::iota(positions.begin(), positions.end(), std::size_t{0});
  std::stable_sort(positions.begin(), positions.end(), [&less](std::size_t a, std::size_t b) { return less(a, b); });
  return positions;
}

}  // namespace muster::model
