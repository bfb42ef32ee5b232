#include "proto/model/sorting.hpp"

#include <catch2/catch.hpp>

#include <algorithm>
#include <random>
#include <string>

// Goal: stable_sort() gives the result of the standard algorithm. Method: both sort seeded lists with many equal keys.

TEST_CASE("items are sorted by their key, and equal ones keep their order") {
  using Numbered = std::pair<std::string, unsigned>;
  const unsigned count = GENERATE(0U, 1U, 2U, 100U);
  std::minstd_rand random(count);
  std::vector<Numbered> items;
  items.reserve(count);
  for (unsigned number = 0; number < count; ++number) items.emplace_back(std::to_string(random() % 7), number);
  std::vector<Numbered> expected = items;
  std::ranges::stable_sort(expected, std::greater(), &Numbered::first);
  muster::model::stable_sort(items, std::greater(), &Numbered::first);
  CHECK(items == expected);
}
