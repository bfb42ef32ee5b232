if(MUSTER_SANITIZE)
  add_compile_options(-O0)  # with sanitizers, optimising Asio's templates takes five times as long as compiling them
endif()
add_library(muster_net STATIC
  checks/pinger.cpp
  checks/prober.cpp
  grpc/channel.cpp
  grpc/channel_input.cpp
  grpc/channel_output.cpp
  grpc/message_reader.cpp
  http/body_files.cpp
  http/request_reader.cpp
  http/response_writer.cpp
  io/byte_stream.cpp
  io/coarse_clock.cpp
  io/endpoint.cpp
  io/host_watch.cpp
  io/poller.cpp
  io/precedence.cpp
  io/upgrade.cpp
  io/workers.cpp
  overload/accept_limit.cpp
  overload/departures.cpp
  overload/fair_share.cpp
  overload/flooding_callers.cpp
  overload/handshake_turns.cpp
  overload/reserved_callers.cpp
  overload/throttle.cpp
  pauses/pauses.cpp
  pauses/sender_probe.cpp
  peers/address_book.cpp
  peers/admission.cpp
  peers/async_stream.cpp
  peers/handshake.cpp
  peers/identity.cpp
  peers/items.cpp
  peers/link.cpp
  peers/links.cpp
  peers/peers.cpp
  peers/refusals.cpp
  peers/status.cpp
  peers/web_socket.cpp
  tls/tls_certificates.cpp
  tls/tls_context.cpp
  tls/tls_stream.cpp
  listener.cpp
  open_port.cpp
  server.cpp
  server_full.cpp
  session.cpp
  session_grpc.cpp
  session_output.cpp
  session_tls.cpp
)
target_link_libraries(muster_net PUBLIC muster_api Threads::Threads PRIVATE OpenSSL::SSL PkgConfig::nghttp2)
set_target_properties(muster_net PROPERTIES MUSTER_WITHOUT_DESCRIPTORS ON)
add_subdirectory(dns)
muster_batches(muster_net)
# -O2 takes much longer for Beast's WebSocket, which runs once for a whole batch of messages.
set_source_files_properties(peers/web_socket.cpp PROPERTIES COMPILE_OPTIONS "${MUSTER_LESS_OPTIMISED}")
