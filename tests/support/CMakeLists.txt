# A decoder that is as strict as the strictest known client.
add_library(muster_test_support STATIC
  strict_decoder.cpp
  strict_decoder_json.cpp
  strict_decoder_xml.cpp
  strict_rules.cpp
  xml_problem.cpp
)
target_link_libraries(muster_test_support
  PUBLIC muster_proto
  PRIVATE nlohmann_json::nlohmann_json pugixml::pugixml)
target_compile_options(muster_test_support PRIVATE -O1)  # the tests of large lists spend most of their time here
# Of several copies of a template, the linker keeps the first. Link this library before the unoptimised tests.
target_link_options(muster_test_support INTERFACE
  "LINKER:--whole-archive,$<TARGET_FILE:muster_test_support>,--no-whole-archive")
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # g++ assumes that a function returns a reference into any temporary argument.
  target_compile_options(muster_test_support PRIVATE -Wno-dangling-reference)
endif()
muster_batches(muster_test_support BATCH strict_decoder_xml.cpp)


# Catch2 with its main(). The tests include the header of Catch2 2; catch3/ provides it for Catch2 3.
find_package(Catch2 REQUIRED)
add_library(muster_catch INTERFACE)
target_link_libraries(muster_catch INTERFACE muster_options)
target_compile_options(muster_catch INTERFACE -O0)  # optimising the assertions takes longer than the tests run
if(MUSTER_HAS_GOLD AND NOT MUSTER_SANITIZE)
  target_link_options(muster_catch INTERFACE -fuse-ld=gold)  # it takes less than half the time
endif()
if(MUSTER_SANITIZE MATCHES address)
  target_compile_definitions(muster_catch INTERFACE MUSTER_WITH_ASAN)
elseif(MUSTER_SANITIZE MATCHES thread)
  target_compile_definitions(muster_catch INTERFACE MUSTER_WITH_TSAN)
endif()
if(Catch2_VERSION VERSION_GREATER_EQUAL 3)
  target_include_directories(muster_catch SYSTEM INTERFACE catch3)
  target_link_libraries(muster_catch INTERFACE Catch2::Catch2WithMain)
else()
  add_library(muster_catch_main STATIC catch_main.cpp)
  target_link_libraries(muster_catch_main PUBLIC Catch2::Catch2)
  target_compile_options(muster_catch_main PRIVATE -O0)
  target_link_libraries(muster_catch INTERFACE muster_catch_main)
endif()

# The precompiled header that all test programs share. CMake needs a source to make it.
file(CONFIGURE OUTPUT empty.cpp CONTENT "")
add_library(muster_catch_header OBJECT ${CMAKE_CURRENT_BINARY_DIR}/empty.cpp)
target_link_libraries(muster_catch_header PRIVATE muster_catch)
target_precompile_headers(muster_catch_header PRIVATE
  <catch2/catch.hpp> <chrono> <deque> <filesystem> <fstream> <functional> <map> <memory> <optional> <random> <set> <span>
  <thread> <unordered_map> <variant> <boost/container/deque.hpp> <boost/unordered/unordered_flat_map.hpp>)
