target_sources(muster_client PRIVATE
  address.cpp
  cache.cpp
  cache_file.cpp
  caller.cpp
  cancel.cpp
  checker.cpp
  client.cpp
  complete_settings.cpp
  core.cpp
  discovery.cpp
  engine.cpp
  environment.cpp
  error.cpp
  event_stream.cpp
  finder.cpp
  front.cpp
  heartbeat.cpp
  http_transport.cpp
  instances.cpp
  json.cpp
  keeper.cpp
  list.cpp
  membership.cpp
  names.cpp
  node_set.cpp
  poller.cpp
  registration.cpp
  reply.cpp
  resolver.cpp
  selection.cpp
  service.cpp
  service_view.cpp
  signals.cpp
  task.cpp
  token.cpp
  watched.cpp
  watcher.cpp
)
target_link_libraries(muster_client PRIVATE
  nlohmann_json::nlohmann_json
  OpenSSL::Crypto
  OpenSSL::SSL
  Threads::Threads
)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # With -O2, g++ 12 reports coroutines of Asio whose memory Asio allocates and frees itself.
  target_compile_options(muster_client PRIVATE -Wno-mismatched-new-delete)
endif()
