muster_test_program(muster_unit_api_dns TEST unit_api_dns LABELS unit
  LIBRARIES muster_api muster_test_support nlohmann_json::nlohmann_json PkgConfig::ldns
  DEFINITIONS MUSTER_CASES="${PROJECT_SOURCE_DIR}/client/testdata"
  SOURCES
    bad_times_test.cpp
    consul_zone_test.cpp
    messages_test.cpp
    names_test.cpp
    records_test.cpp
)
