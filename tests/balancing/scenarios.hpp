#pragma once

#include <cstddef>

#include "tests/balancing/world.hpp"

/// The situations in which policies are compared. README.md says where they come from.
namespace muster::balancing {

/// One of 11 servers takes two seconds for each request, from 15 s to 45 s. Callers wait for one second at most.
Scenario slow_server();
/// Ten servers take up to 1, 10, 100 or 1000 ms. The caller always has 50 calls in flight.
Scenario different_servers();
/// 100 servers with one worker each. One caller sees all calls. The result can be computed.
Scenario queues(double load);
/// 100 callers and 100 servers, of which 20 are three times slower than the others.
Scenario slow_part(double load);
/// The same, but every second other servers are slow.
Scenario moving_slow_part();
/// 100 equal servers.
Scenario equal_servers(std::size_t callers);
/// One of 20 callers sends big requests, which are half of the work for 20 servers. They go to all servers, or to ten
/// of their own; or there are none, and only the other ten servers.
enum class Big { everywhere, apart, none };
Scenario big_requests(Big big);
/// 20 equal servers. One of 200 requests takes 200 times as long as the others, so these are half of the work.
Scenario long_requests(std::size_t callers);
/// One of ten servers refuses all requests within a millisecond, from 10 s to 40 s. The others take `call` on average.
Scenario black_hole(bool retries, Duration call = std::chrono::milliseconds(10));
/// Seven of ten servers refuse all requests, from 10 s to 40 s.
Scenario dead_majority();
/// 20 callers and ten busy servers, with twice as many calls from 10 s to 20 s. Callers wait for one second at most.
/// Only the time from 70 s on counts.
Scenario load_peak();
/// One of ten servers fails a tenth of its requests.
Scenario weak_server();
/// As `black_hole` with ten busy servers. When the one that failed comes back, it is half as fast as before. Callers
/// wait for a quarter of a second at most. Only the time after the return counts.
Scenario weak_return();
/// One of two servers takes a thousand times as long for requests that it begins from 10 s to 20 s. Callers wait for
/// one second at most. With a `load` above 0.5, the other server cannot take all calls.
Scenario one_of_two_hangs(double load);
/// One of two servers fails a tenth of its requests instead, from 10 s on.
Scenario one_of_two_fails(double load);
/// So many servers are in the callers' zone, and four in another one. Each handles any number of requests at once, in
/// 50 ms on average. There are 200 calls a second.
Scenario two_zones(std::size_t near_servers);

}  // namespace muster::balancing
