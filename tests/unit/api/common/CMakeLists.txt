muster_test_program(muster_unit_api_common TEST unit_api_common LABELS unit
  LIBRARIES muster_api nlohmann_json::nlohmann_json
  SOURCES
    access_test.cpp
    browser_check_test.cpp
    content_test.cpp
    router_test.cpp
    routes_test.cpp
    tokens_test.cpp
    uri_test.cpp
  BATCH
    client_address_test.cpp
  BATCH
    counted_api_test.cpp
)
