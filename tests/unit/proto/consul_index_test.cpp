#include <catch2/catch.hpp>

#include <string>

#include "proto/consul/index.hpp"

// Goal: an index survives Lua and JavaScript, and never falls. Method: indexes at several dates.
namespace muster::consul {
namespace {

constexpr std::uint64_t index_year_s = 31'557'600, fifteen_digits = 100'000'000'000'000;

Index sent_index(std::uint64_t value) {
  return Index::parse(std::to_string(value)).value_or(Index());
}

}  // namespace

TEST_CASE("Consul's index has at most 14 digits, also in 20 and in 47 years") {
  const std::uint64_t now_s = GENERATE(1U, 21U, 48U) * index_year_s;
  const Index first = Index().next(now_s, ~std::uint64_t{0}), second = first.next(now_s, 0);
  CHECK(first.value() < second.value());
  CHECK(second.value() < fifteen_digits);
  CHECK(second.has_hash(0));
  CHECK_FALSE(first.has_hash(0));
}

TEST_CASE("Consul's index grows from that of Consul and of a wrong clock") {
  const std::uint64_t now_s = GENERATE(0U, 1U, 21U) * index_year_s + 1;
  for (const std::uint64_t sent :
       {std::uint64_t{7}, index_year_s << 16, fifteen_digits - 1, fifteen_digits, 1000 * index_year_s << 16}) {
    const Index next = sent_index(sent).next(now_s, 5);
    CHECK(next.value() > sent);
    CHECK(next.value() >> 53 == 0);
    CHECK(sent_index(next.value()).has_hash(5));
  }
}

TEST_CASE("Consul's index tells whether it is older than the node") {
  const std::uint64_t started_s = GENERATE(1U, 21U) * index_year_s;
  CHECK(sent_index((started_s - 1) << 16).is_of_another_life(started_s));
  CHECK_FALSE(sent_index(started_s << 16).is_of_another_life(started_s));
  CHECK_FALSE(sent_index(99'999'999).is_of_another_life(started_s));
}

TEST_CASE("an index that Lua has rounded is no error") {
  for (const char* text : {"1.3152576396811e+14", "1.3152576396811e 14"}) CHECK(Index::parse(text));
  for (const char* text : {"x", "1.5", "-1", "e+14", "1e+", "1e+1x"}) CHECK_FALSE(Index::parse(text));
}

}  // namespace muster::consul
