// Goal: every lease request gets the documented terms. Method: a table has requests and the expected terms.
#include "server/core/leases/lease_terms.hpp"

#include <catch2/catch.hpp>

using namespace muster::core;
using muster::model::LeaseRequest;

namespace {
constexpr RegistrationRules derived_terms{}, default_terms{.prefers_default_terms = true};
}  // namespace

TEST_CASE("a lease has the requested terms, and lasts at least two intervals") {
  struct Row {
    LeaseRequest asked;
    RegistrationRules rules;
    std::uint32_t interval, duration;
    bool raised;
  };
  const Row row = GENERATE(Row{{}, derived_terms, 30, 90, false},                                       //
                           Row{{}, default_terms, 30, 90, false},                                       //
                           Row{{5u, 15u}, derived_terms, 5, 15, false},                                 //
                           Row{{5u, 10u}, derived_terms, 5, 10, false},                                 //
                           Row{{5u, 9u}, derived_terms, 5, 10, true},                                   //
                           Row{{30u, 3u}, default_terms, 30, 60, true},                                 //
                           Row{{{}, 3u}, default_terms, 1, 3, false},                                   //
                           Row{{{}, 59u}, default_terms, 19, 59, false},                                //
                           Row{{{}, 60u}, default_terms, 30, 60, false},                                //
                           Row{{{}, 300u}, default_terms, 30, 300, false},                              //
                           Row{{{}, 300u}, derived_terms, 100, 300, false},                             //
                           Row{{{}, 1u}, derived_terms, 1, 1, false},                                   //
                           Row{{10u, {}}, derived_terms, 10, 30, false},                                //
                           Row{{10u, {}}, default_terms, 10, 90, false},                                //
                           Row{{60u, {}}, default_terms, 60, 120, false},                               //
                           Row{{0u, 0u}, derived_terms, 1, 2, true},                                    //
                           Row{{4'000'000'000u, 4'000'000'000u}, derived_terms, 43'200, 86'400, true},  //
                           Row{{86'400u, {}}, derived_terms, 43'200, 86'400, false});
  const GrantedLease lease = grant(row.asked, row.rules, LeaseSettings{});
  CHECK(lease.terms.interval_s == row.interval);
  CHECK(lease.terms.duration_s == row.duration);
  CHECK(lease.raised == row.raised);
}

TEST_CASE("a lease that will be doubled is not raised to two intervals") {
  LeaseSettings settings;
  settings.doubled = true;
  const GrantedLease lease = grant({30u, 40u}, default_terms, settings);
  CHECK(lease.terms.duration_s == 40);
  CHECK_FALSE(lease.raised);
}
