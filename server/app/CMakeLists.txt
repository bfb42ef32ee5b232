if(MUSTER_SANITIZE)
  add_compile_options(-O0)  # with sanitizers, optimising Asio's templates takes five times as long as compiling them
endif()
configure_file(version.cpp.in ${PROJECT_BINARY_DIR}/generated/server/app/version.cpp @ONLY)

# All of the daemon but main(), so that tests can link its parts.
add_library(muster_app STATIC)
target_link_libraries(muster_app
  PUBLIC muster_net muster_store muster_config spdlog::spdlog
  PRIVATE nlohmann_json::nlohmann_json CLI11::CLI11 prometheus-cpp::core OpenSSL::SSL)
target_sources(muster_app PRIVATE
  alerts_document.cpp
  audit.cpp
  audit_lines.cpp
  background.cpp
  change_details.cpp
  cluster.cpp
  cluster_notices.cpp
  cluster_size.cpp
  cluster_secrets.cpp
  cluster_watchers.cpp
  command_line.cpp
  credential_files.cpp
  credentials.cpp
  deprecated_metrics.cpp
  event_ring.cpp
  empty_services.cpp
  event_log.cpp
  exposure.cpp
  listen_address.cpp
  log.cpp
  loop_watch.cpp
  memory_keeper.cpp
  metrics.cpp
  missing_nodes.cpp
  node_document.cpp
  notes.cpp
  only_preserved_services.cpp
  own_faults.cpp
  parts.cpp
  peers_document.cpp
  peers_file.cpp
  peers_file_watch.cpp
  process.cpp
  registry_loop.cpp
  retirements.cpp
  run_daemon.cpp
  saved_state.cpp
  secret_file.cpp
  server.cpp
  server_limits.cpp
  server_alerts.cpp
  server_retirements.cpp
  server_status.cpp
  settings_comparison.cpp
  settings_map.cpp
  signals.cpp
  snapshots.cpp
  start_inputs.cpp
  token_command.cpp
  watcher_census.cpp
  watchers_document.cpp
  ${PROJECT_BINARY_DIR}/generated/server/app/version.cpp
)
add_subdirectory(checks)
add_subdirectory(nacos)
add_subdirectory(consul)
add_subdirectory(dns)
add_subdirectory(prometheus)
# Only the daemon links these two. In its batch, they do not compile Asio's templates again.
add_subdirectory(../bridges bridges)
add_subdirectory(../net/checks net_checks)
muster_batches(muster_app)
target_sources(muster_app PRIVATE $<TARGET_OBJECTS:muster_http>)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  target_compile_options(muster_app PRIVATE -Wno-mismatched-new-delete -Wno-subobject-linkage)  # as muster_http
endif()
# Little of this code runs for a request, and -O2 takes much longer for CLI11, spdlog and JSON.
target_compile_options(muster_app PRIVATE $<$<CONFIG:Release>:-O1>)

add_executable(musterd main.cpp)
target_link_libraries(musterd PRIVATE muster_app)
# What the linker fills in is read-only once the program runs.
target_link_options(musterd PRIVATE -Wl,-z,relro,-z,now)
set_target_properties(musterd PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
