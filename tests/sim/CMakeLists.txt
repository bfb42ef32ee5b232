# The simulator and its oracles. They run for most of the time, so they are optimised.
add_library(muster_sim OBJECT
  client.cpp
  cluster/chronicle.cpp
  cluster/cluster.cpp
  cluster/disk.cpp
  cluster/durable/judge.cpp
  cluster/durable/random_history.cpp
  cluster/effects_hash.cpp
  cluster/machine.cpp
  cluster/oracles/acknowledged_present.cpp
  cluster/oracles/bytes.cpp
  cluster/oracles/empties_out.cpp
  cluster/oracles/no_false_eviction.cpp
  cluster/oracles/no_resurrection.cpp
  cluster/oracles/roaming_reader.cpp
  cluster/oracles/same_everywhere.cpp
  cluster/program.cpp
  cluster/random_cluster.cpp
  cluster/tenant.cpp
  ledger.cpp
  network.cpp
  oracles/all.cpp
  oracles/bounds.cpp
  oracles/content_hash.cpp
  oracles/counts.cpp
  oracles/delta_follower.cpp
  oracles/exact_expiry.cpp
  oracles/false_eviction.cpp
  oracles/preservations.cpp
  oracles/resurrection.cpp
  oracles/versions.cpp
  oracles/view_follower.cpp
  oracles/visible_status.cpp
  random_run.cpp
  reference.cpp
  rule_switches.cpp
  sim_node.cpp
  snapshot.cpp
  trace.cpp
  world.cpp
)
target_link_libraries(muster_sim PUBLIC muster_core)
target_compile_options(muster_sim PRIVATE -O1)
muster_batches(muster_sim
  BATCH cluster/random_cluster.cpp oracles/delta_follower.cpp
  BATCH cluster/oracles/no_false_eviction.cpp oracles/view_follower.cpp
  BATCH ledger.cpp
  BATCH oracles/preservations.cpp
  BATCH oracles/resurrection.cpp
  BATCH cluster/oracles/roaming_reader.cpp
)

muster_test_program(sim_tests
  LIBRARIES muster_sim
  SOURCES
    cluster/check_reports_test.cpp
    cluster/named_checks_test.cpp
    cluster/checks_test.cpp
    cluster/clock_steps_test.cpp
    cluster/crash_test.cpp
    cluster/eureka_status_test.cpp
    cluster/evaluation_test.cpp
    cluster/found_test.cpp
    cluster/incarnations_test.cpp
    cluster/isolation_test.cpp
    cluster/lease_clock_test.cpp
    cluster/lease_states_test.cpp
    cluster/liveness_test.cpp
    cluster/metadata_undo_test.cpp
    cluster/operators_test.cpp
    cluster/overrides_test.cpp
    cluster/random_cluster_test.cpp
    cluster/gateway_test.cpp
    cluster/refill_test.cpp
    cluster/replication_test.cpp
    cluster/return_test.cpp
    cluster/rules_test.cpp
    cluster/split_end_test.cpp
    cluster/times_test.cpp
    random_test.cpp
    record_merge_test.cpp
    reference_test.cpp
    scale_test.cpp
    seeds.cpp
    self_preservation_test.cpp
  BATCH
    cluster/host_drains_test.cpp
    cluster/owned_drains_test.cpp
    parts_merge_test.cpp
  BATCH
    cluster/facts_test.cpp
    cluster/reserves_test.cpp
    cluster/restore_test.cpp
    cluster/splits_test.cpp
    cluster/start_test.cpp
  BATCH
    cluster/open_ports_test.cpp
    cluster/successors_test.cpp
  BATCH
    cluster/durable/durable_test.cpp
  BATCH
    cancel_test.cpp
    drain_test.cpp
    lease_test.cpp
)
add_test(NAME sim_random COMMAND sim_tests "random*")
add_test(NAME sim_scenarios COMMAND sim_tests "~random*")
set_tests_properties(sim_random sim_scenarios PROPERTIES LABELS sim)
add_subdirectory(cluster/callers)
add_subdirectory(cluster/healing)

add_executable(sim_guesses guesses_main.cpp)
target_link_libraries(sim_guesses PRIVATE muster_sim_callers muster_sim_healing muster_sim)
add_dependencies(simulators sim_guesses)
