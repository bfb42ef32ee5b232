# The program muster-sync. Only `--target muster_sync` builds it, and only `--component muster-sync` installs it.
find_package(CLI11 REQUIRED)
# It waits for the network, and -O2 takes much longer for Beast, CLI11 and JSON.
add_compile_options(${MUSTER_LESS_OPTIMISED})
if(MUSTER_SANITIZE)
  add_compile_options(-O0)
endif()

# What registries and layouts build on.
add_library(muster_sync_base STATIC
  entry.cpp
  entry_layout.cpp
  log.cpp
  ${PROJECT_SOURCE_DIR}/client/cli/terminal_text.cpp
  ${PROJECT_SOURCE_DIR}/proto/model/escape.cpp
  ${PROJECT_SOURCE_DIR}/proto/model/utf8.cpp
  ${PROJECT_SOURCE_DIR}/proto/v1/json_writer.cpp
)
muster_batches(muster_sync_base)
target_link_libraries(muster_sync_base PUBLIC muster_client muster_options nlohmann_json::nlohmann_json Threads::Threads)

add_library(muster_sync_requests STATIC requests.cpp)
target_link_libraries(muster_sync_requests PUBLIC muster_sync_base OpenSSL::SSL)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # When it optimises, g++ reports coroutines of Asio whose memory Asio allocates and frees itself.
  target_compile_options(muster_sync_requests PUBLIC -Wno-mismatched-new-delete)
endif()

# muster_sync_test(PROGRAM LIBRARY SOURCE...) adds unit tests to the target muster_sync_tests. Their programs are
# bin/sync_*_test. `tests/interop/run sync-quick` runs them, and ctest does not.
add_custom_target(muster_sync_tests)
function(muster_sync_test program library)
  if(MUSTER_TESTS)
    add_executable(${program} ${ARGN})
    target_link_libraries(${program} PRIVATE muster_catch ${library})
    target_precompile_headers(${program} REUSE_FROM muster_catch_header)
    muster_batches(${program})
    set_target_properties(${program} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
    add_dependencies(muster_sync_tests ${program})
  endif()
endfunction()

# Each defines the library muster_sync_NAME; zookeeper only if its C library is installed.
add_subdirectory(consul)
add_subdirectory(etcd)
add_subdirectory(kubernetes)
add_subdirectory(regions)
add_subdirectory(zookeeper)

# All that is the same for every registry.
add_library(muster_sync_core STATIC
  compare/compare.cpp
  compare/forms.cpp
  compare/hidden_keys.cpp
  compare/mirror.cpp
  compare/mirror_keys.cpp
  compare/pacer.cpp
  compare/pod_copies.cpp
  compare/pod_history.cpp
  compare/reading.cpp
  compare/registration.cpp
  compare/stale.cpp
  compare/vip_addresses.cpp
  muster_side/absent_drains.cpp
  muster_side/connection.cpp
  muster_side/details.cpp
  muster_side/error_text.cpp
  muster_side/events.cpp
  muster_side/renewer.cpp
  muster_side/watcher.cpp
  program/adoption.cpp
  program/host_names.cpp
  program/link_name.cpp
  program/main_loop.cpp
  program/news.cpp
  program/once.cpp
  program/outdating.cpp
  program/password_file.cpp
  program/port_trials.cpp
  program/status.cpp
  program/target.cpp
  program/variables.cpp
  program/writer.cpp
  ${PROJECT_SOURCE_DIR}/client/cli/credential_files.cpp
  ${PROJECT_SOURCE_DIR}/client/cli/duration.cpp
  ${PROJECT_SOURCE_DIR}/client/cli/failure.cpp
  ${PROJECT_SOURCE_DIR}/client/cli/variables.cpp
  # Not from muster_proto, which needs the libraries of the server.
  ${PROJECT_SOURCE_DIR}/proto/model/ip_address.cpp
  ${PROJECT_SOURCE_DIR}/proto/model/service_name.cpp
)
muster_batches(muster_sync_core)
target_link_libraries(muster_sync_core PUBLIC muster_sync_base)
muster_sync_test(sync_core_test muster_sync_core
  tests/adoption_test.cpp tests/compare_test.cpp tests/events_test.cpp tests/target_test.cpp
  tests/password_file_test.cpp tests/two_processes_test.cpp)
muster_sync_test(sync_sources_test "muster_sync_kubernetes;muster_sync_regions;muster_sync_core"
  tests/kubernetes_test.cpp tests/pod_copies_test.cpp tests/regions_test.cpp tests/stale_test.cpp tests/imports_test.cpp)

add_executable(muster_sync main.cpp program/api_route.cpp program/options.cpp program/status_server.cpp)
muster_batches(muster_sync BATCH program/options.cpp BATCH program/status_server.cpp)
target_link_libraries(muster_sync PRIVATE muster_sync_core muster_sync_consul muster_sync_etcd
  muster_sync_kubernetes muster_sync_regions CLI11::CLI11)
set_target_properties(muster_sync PROPERTIES OUTPUT_NAME muster-sync RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
target_compile_definitions(muster_sync PRIVATE MUSTER_SYNC_VERSION="${PROJECT_VERSION}")
if(TARGET muster_sync_zookeeper)
  target_link_libraries(muster_sync PRIVATE muster_sync_zookeeper)
  target_compile_definitions(muster_sync PRIVATE MUSTER_SYNC_ZOOKEEPER)
endif()
