#pragma once

#include <cstddef>
#include <functional>
#include <utility>
#include <vector>

namespace muster::model {

/// Returns the numbers below `count`, ordered by `less`. Equal ones keep their order.
std::vector<std::size_t> sorted_positions(std::size_t count, const std::function<bool(std::size_t, std::size_t)>& less);

/// Sorts like std::ranges::stable_sort, but moves each item only once. Use it for items that hold strings or vectors:
/// the standard algorithms inline dozens of moves, which makes them slow to compile for each such type.
template <typename Item, typename Less = std::less<>, typename Key = std::identity>
void stable_sort(std::vector<Item>& items, Less less = {}, Key key = {}) {
  if (items.size() < 2) return;
  const auto precedes = [&](std::size_t a, std::size_t b) {
    return less(std::invoke(key, items[a]), std::invoke(key, items[b]));
  };
  std::vector<Item> sorted;
  sorted.reserve(items.size());
  for (const std::size_t position : sorted_positions(items.size(), std::cref(precedes)))
    sorted.push_back(std::move(items[position]));
  items = std::move(sorted);
}

}  // namespace muster::model
