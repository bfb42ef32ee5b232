if(MUSTER_SANITIZE)
  add_compile_options(-O0)  # with sanitizers, optimising Asio's templates takes five times as long as compiling them
endif()
configure_file(process/version.cpp.in ${PROJECT_BINARY_DIR}/generated/server/app/version.cpp @ONLY)

# All of the daemon but main(), so that tests can link its parts.
add_library(muster_app STATIC)
target_link_libraries(muster_app
  PUBLIC muster_net muster_store muster_config spdlog::spdlog
  PRIVATE nlohmann_json::nlohmann_json CLI11::CLI11 prometheus-cpp::core OpenSSL::SSL)
target_sources(muster_app PRIVATE
  attention/attention.cpp
  attention/drained_hosts.cpp
  attention/failing_versions.cpp
  attention/flapping_instances.cpp
  cluster/active_secrets.cpp
  cluster/cluster.cpp
  cluster/cluster_size.cpp
  cluster/data_reports.cpp
  cluster/data_wait.cpp
  cluster/empty_start.cpp
  cluster/flush_waits.cpp
  cluster/isolation.cpp
  cluster/link_log.cpp
  cluster/notice_exchange.cpp
  cluster/peer_list.cpp
  cluster/settings_comparison.cpp
  cluster/watcher_census.cpp
  cluster/watcher_links.cpp
  cluster/watchers_document.cpp
  events/audit.cpp
  events/audit_access.cpp
  events/audit_lines.cpp
  events/change_details.cpp
  events/empty_services.cpp
  events/event.cpp
  events/event_archive.cpp
  events/event_history.cpp
  events/event_index.cpp
  events/event_log.cpp
  events/event_maker.cpp
  events/event_queries.cpp
  events/event_ring.cpp
  events/event_search.cpp
  events/events_document.cpp
  events/flapping.cpp
  events/notes.cpp
  events/service_outages.cpp
  events/stored_events.cpp
  events/timeline.cpp
  events/told_events.cpp
  history/history_requests.cpp
  memory/cgroup.cpp
  memory/memory_plan.cpp
  memory/memory_watch.cpp
  process/allocation_guard.cpp
  process/background.cpp
  process/host_addresses.cpp
  process/listeners.cpp
  process/log.cpp
  process/loop_watch.cpp
  process/notify_socket.cpp
  process/process.cpp
  process/service_manager.cpp
  process/signals.cpp
  registry/checked_instances.cpp
  registry/durable_store.cpp
  registry/known_ports_file.cpp
  registry/refused_registrations.cpp
  registry/registry_loop.cpp
  registry/retirements.cpp
  registry/saved_state.cpp
  registry/snapshots.cpp
  settings/cluster_secrets.cpp
  settings/connection_limits.cpp
  settings/credential_files.cpp
  settings/credentials.cpp
  settings/default_data_dir.cpp
  settings/exposure.cpp
  settings/peers_file.cpp
  settings/peers_file_watch.cpp
  settings/secret_file.cpp
  settings/settings_map.cpp
  settings/tokens_file.cpp
  status/alerts.cpp
  status/alerts_document.cpp
  status/configuration_report.cpp
  status/damaged_data.cpp
  status/metrics.cpp
  status/metrics_page.cpp
  status/missing_nodes.cpp
  status/near_limits.cpp
  status/node_document.cpp
  status/node_status.cpp
  status/only_preserved_services.cpp
  status/own_faults.cpp
  status/peers_document.cpp
  status/refusal_report.cpp
  status/retire_requests.cpp
  status/snapshot_requests.cpp
  status/stopped_services.cpp
  status/token_expiry.cpp
  command_line.cpp
  configuration_watch.cpp
  run_daemon.cpp
  server.cpp
  snapshot_commands.cpp
  start_inputs.cpp
  token_command.cpp
  ${PROJECT_BINARY_DIR}/generated/server/app/version.cpp
)
# Only the daemon links these two. In its batch, they do not compile Asio's templates again.
add_subdirectory(../parts parts)
add_subdirectory(../net/checks net_checks)
set_target_properties(muster_app PROPERTIES MUSTER_SMALL_BATCH_MAX 8)  # its sources take twice as long as others
set(history_rules
  history/decisions.cpp
  history/deployments.cpp
  history/downtime.cpp
  history/episodes.cpp
  history/failures.cpp
  history/history_document.cpp
  history/intervals.cpp
  history/node_episodes.cpp
  history/outages.cpp
  history/packed_events.cpp
  history/reading.cpp
  history/summary.cpp
)
target_sources(muster_app PRIVATE ${history_rules})
muster_batches(muster_app BATCH ${history_rules})
target_sources(muster_app PRIVATE $<TARGET_OBJECTS:muster_http>)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # The first as for muster_http. In a batch, g++ takes each source for a header, whose classes should not have members
  # of private types.
  target_compile_options(muster_app PRIVATE -Wno-mismatched-new-delete -Wno-subobject-linkage)
endif()
# Little of this code runs for a request, and -O2 takes much longer for CLI11, spdlog and JSON.
target_compile_options(muster_app PRIVATE ${MUSTER_LESS_OPTIMISED})

add_executable(musterd main.cpp)
target_link_libraries(musterd PRIVATE muster_app)
if(NOT MUSTER_SANITIZE)  # the sanitizers have allocation functions of their own
  target_sources(musterd PRIVATE operator_new.cpp)
endif()
set_target_properties(musterd PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
