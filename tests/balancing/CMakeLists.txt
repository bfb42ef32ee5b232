add_executable(balancing cells.cpp goals.cpp keys.cpp queues.cpp report.cpp scenarios.cpp search.cpp speed.cpp world.cpp)
target_link_libraries(balancing PRIVATE muster_options muster_client OpenSSL::Crypto ZLIB::ZLIB Threads::Threads)
muster_batches(balancing)
add_dependencies(simulators balancing)
add_test(NAME balancing COMMAND balancing)
set_tests_properties(balancing PROPERTIES LABELS sim)

# Callers and callees of tests/functional/libraries/test_calls.py.
add_executable(balancing_calls calls.cpp)
target_link_libraries(balancing_calls PRIVATE muster_options muster_client CLI11::CLI11 Threads::Threads)
target_compile_options(balancing_calls PRIVATE -O0)  # it waits for the network, and CLI11 is slow to optimise
set_target_properties(balancing_calls PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
