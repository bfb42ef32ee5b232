muster_test_program(test_api_v1 TEST unit.api.v1 LABELS unit
  LIBRARIES muster_api nlohmann_json::nlohmann_json ZLIB::ZLIB
  SOURCES
    drain_test.cpp
    event_test.cpp
    fixture.cpp
    http_test.cpp
    long_poll_test.cpp
    malformed_test.cpp
    ../ops/ops_test.cpp
    parts_test.cpp
    read_test.cpp
    register_test.cpp
    search_test.cpp
    undo_test.cpp
  BATCH
    filter_test.cpp
    lifecycle_test.cpp
    pace_test.cpp
    precondition_test.cpp
    watch_test.cpp
    watch_vip_test.cpp
    watchers_test.cpp
)
