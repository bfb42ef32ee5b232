muster_test_program(net_tests TEST net_tests LABELS net threads TIMEOUT 300
  LIBRARIES muster_net PkgConfig::nghttp2
  SOURCES
    accept_test.cpp
    peers/address_book_test.cpp
    client.cpp
    cluster.cpp
    io/coarse_clock_test.cpp
    drain_test.cpp
    peers/end_cause_test.cpp
    overload/fair_share_test.cpp
    grpc_client.cpp
    grpc/grpc_limits_test.cpp
    grpc/grpc_test.cpp
    peers/handshake_test.cpp
    http/http_test.cpp
    limits_test.cpp
    long_poll_test.cpp
    peers/peer_admission_test.cpp
    peers/peer_balancer_test.cpp
    peers/peer_messages_test.cpp
    peers/peer_releases_test.cpp
    peers/peer_secrets_test.cpp
    peers/peer_strangers_test.cpp
    peers/peers_test.cpp
    overload/priority_test.cpp
    checks/pinger_test.cpp
    checks/prober_test.cpp
    raw_peer.cpp
    http/request_reader_test.cpp
    http/response_test.cpp
    stream_test.cpp
    toy_server.cpp
  BATCH
    peers/balanced_addresses_test.cpp
    http/body_files_test.cpp
    io/deadline_checks_test.cpp
    io/workers_test.cpp
    overload/departures_test.cpp
    overload/handshake_turns_test.cpp
    overload/overload_rules_test.cpp
    overload/overload_test.cpp
    pauses/sender_probe_test.cpp
)
set_target_properties(net_tests PROPERTIES MUSTER_WITHOUT_DESCRIPTORS ON)
if(MUSTER_SANITIZE MATCHES undefined)
  # The precompiled header contains the checks that this property turns off.
  set_target_properties(net_tests PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
endif()
