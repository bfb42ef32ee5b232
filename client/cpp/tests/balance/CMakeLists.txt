muster_test_program(client_balance_test TEST client.cpp.balance LABELS unit threads slow
  LIBRARIES muster_client nlohmann_json::nlohmann_json Threads::Threads
  DEFINITIONS MUSTER_CASES="${PROJECT_SOURCE_DIR}/client/testdata"
  SOURCES
    automatic_test.cpp
    cache_guard_test.cpp
    cache_race_test.cpp
    cases_test.cpp
    consistent_hash_test.cpp
    ejections_test.cpp
    policies_test.cpp
    split_test.cpp
    threads_test.cpp
)
if(MUSTER_SANITIZE MATCHES thread AND CMAKE_CXX_COMPILER_ID STREQUAL Clang)
  # threads_test.cpp replaces operator new, so TSan is linked without its part for C++, which defines it too.
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} -print-file-name=libclang_rt.tsan-${CMAKE_SYSTEM_PROCESSOR}.a
                  OUTPUT_VARIABLE tsan OUTPUT_STRIP_TRAILING_WHITESPACE)
  target_link_options(client_balance_test PRIVATE -fno-sanitize-link-runtime
                      -Wl,--whole-archive,${tsan},--no-whole-archive,--dynamic-list=${tsan}.syms)
endif()
