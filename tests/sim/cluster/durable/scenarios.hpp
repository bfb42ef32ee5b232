#pragma once

// The scenarios of the rules for durable data. rules_test.cpp runs each with and without its rule.
namespace muster::sim::durable {

void a_drain_is_repeated_in_a_partition();
void a_program_restarts_in_a_partition();
void two_sides_write_different_parts();
void one_side_removes_what_passes_at_the_other();
void a_partition_outlasts_the_tombstones();
void a_stale_node_writes_a_result();
void a_node_loses_power_after_its_reply();

}  // namespace muster::sim::durable
