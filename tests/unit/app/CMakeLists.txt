muster_test_program(app_test TEST app_test LABELS unit threads slow
  LIBRARIES muster_app nlohmann_json::nlohmann_json
  SOURCES
    cluster/cluster_test.cpp
    cluster/empty_start_test.cpp
    cluster/peer_clock_test.cpp
    cluster/peer_records_test.cpp
    cluster/settings_comparison_test.cpp
    cluster/watcher_census_test.cpp
    events/event_history_test.cpp
    events/event_ring_test.cpp
    events/event_test.cpp
    memory/memory_test.cpp
    process/background_test.cpp
    process/recent_maximum_test.cpp
    process/signals_test.cpp
    registry/registry_loop_test.cpp
    registry/saved_state_test.cpp
    settings/peers_file_test.cpp
    settings/secret_file_test.cpp
    settings/settings_map_test.cpp
    status/alerts_test.cpp
    status/metrics_test.cpp
    status/node_document_test.cpp
    command_line_test.cpp
    ${PROJECT_SOURCE_DIR}/tests/net/client.cpp
    ${PROJECT_SOURCE_DIR}/tests/net/cluster.cpp
)
