add_executable(muster_unit_api_common
  access_test.cpp
  browser_check_test.cpp
  client_address_test.cpp
  content_test.cpp
  counted_api_test.cpp
  router_test.cpp
  routes_test.cpp
  tokens_test.cpp
  uri_test.cpp
)
target_link_libraries(muster_unit_api_common PRIVATE muster_api muster_test_main nlohmann_json::nlohmann_json)
add_test(NAME unit_api_common COMMAND muster_unit_api_common)
set_tests_properties(unit_api_common PROPERTIES LABELS "unit")
