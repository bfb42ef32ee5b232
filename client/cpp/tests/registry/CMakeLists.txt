muster_test_program(client_registry_test TEST client.cpp.registry LABELS unit threads slow TIMEOUT 120
  LIBRARIES muster_client nlohmann_json::nlohmann_json OpenSSL::Crypto OpenSSL::SSL
  DEFINITIONS MUSTER_CASES="${PROJECT_SOURCE_DIR}/client/testdata"
  SOURCES
    admin_test.cpp
    cache_guard_test.cpp
    cache_test.cpp
    cases.cpp
    checker_test.cpp
    client_test.cpp
    http_test.cpp
    lifetime_test.cpp
    lost_test.cpp
    reporter_test.cpp
    restore_test.cpp
    rules_test.cpp
    schedule_test.cpp
    selection_test.cpp
    sigterm_test.cpp
    steps_test.cpp
    subscription_test.cpp
    tls_test.cpp
    watched_test.cpp
    world.cpp
)
