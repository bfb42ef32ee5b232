muster_test_program(net_tests TEST net_tests LABELS net threads TIMEOUT 300
  LIBRARIES muster_net PkgConfig::nghttp2
  SOURCES
    accept_test.cpp
    address_book_test.cpp
    client.cpp
    cluster.cpp
    coarse_clock_test.cpp
    drain_test.cpp
    end_cause_test.cpp
    fair_share_test.cpp
    grpc_client.cpp
    grpc_limits_test.cpp
    grpc_test.cpp
    handshake_test.cpp
    http_test.cpp
    limits_test.cpp
    long_poll_test.cpp
    peer_admission_test.cpp
    peer_balancer_test.cpp
    peer_messages_test.cpp
    peer_secrets_test.cpp
    peer_strangers_test.cpp
    peers_test.cpp
    priority_test.cpp
    prober_test.cpp
    raw_peer.cpp
    request_reader_test.cpp
    response_test.cpp
    stream_test.cpp
    toy_server.cpp
  BATCH
    balanced_addresses_test.cpp
    departures_test.cpp
    handshake_turns_test.cpp
    overload_rules_test.cpp
    overload_test.cpp
)
set_target_properties(net_tests PROPERTIES MUSTER_WITHOUT_DESCRIPTORS ON)
if(MUSTER_SANITIZE MATCHES undefined)
  # The precompiled header contains the checks that this property turns off.
  set_target_properties(net_tests PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
endif()
