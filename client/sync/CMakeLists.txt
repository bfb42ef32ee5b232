# The program muster-sync. Only `--target muster_sync` builds it, and only `--component muster-sync` installs it.
# It waits for the network, and -O2 takes much longer for Beast, CLI11 and JSON.
add_compile_options($<$<CONFIG:Release>:-O1>)
if(MUSTER_SANITIZE)
  add_compile_options(-O0)
endif()

# What registries and layouts build on.
add_library(muster_sync_base STATIC
  entry.cpp
  log.cpp
  ${PROJECT_SOURCE_DIR}/client/cli/terminal_text.cpp
  ${PROJECT_SOURCE_DIR}/proto/model/escape.cpp
  ${PROJECT_SOURCE_DIR}/proto/model/utf8.cpp
)
muster_batches(muster_sync_base)
target_link_libraries(muster_sync_base PUBLIC muster_client muster_options nlohmann_json::nlohmann_json Threads::Threads)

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

# Each defines the library muster_sync_NAME, unless what it needs is not installed.
add_subdirectory(etcd)
add_subdirectory(zookeeper)
