#pragma once

#include <cstdint>

#include <boost/describe/enum.hpp>

namespace muster::core {

/// The guesses that the simulator can take out, to measure what each is worth. server/GUESSES.md describes them.
BOOST_DEFINE_FIXED_ENUM_CLASS(Guess, std::uint8_t, lease_ends, clients_have_moved, unmet_home, peers_have_ended,
                              refusal, late_refusal, refusal_without_home, departure, closed_port, successor,
                              hidden_earlier, refused_check, silent_check, ttl_ends, checked_successor, other_host,
                              failing_together, silent_home, isolation, open_port, two_more_intervals, waits_for_home,
                              backs_off, unprobed, term_after_recovery, taken_back_at_start, pause, many_refusals,
                              open_to_peer, fails_open, isolated_check, lost_report, report_paths, removal_waits,
                              send_away, warming, lost_data, ordered_pull, short_delta, postponed_delta, same_source,
                              even_reads, uneven_reads, shared_interval, same_peers, silent_host, silent_connection,
                              silent_peer, silent_ping, sweep_at_start, dead_at_peer)

/// Always true in musterd, like applies(Rule). Put it last in a condition, since the simulator repeats each trial that
/// has reached this call.
bool applies(Guess guess);

}  // namespace muster::core
