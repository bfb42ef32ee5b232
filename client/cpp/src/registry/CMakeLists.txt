add_library(muster_client_registry OBJECT
  address.cpp
  admin/admin.cpp
  admin/channel.cpp
  admin/stream.cpp
  cache.cpp
  cache_file.cpp
  cache_place.cpp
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
  reporter.cpp
  restore.cpp
  selection.cpp
  service.cpp
  service_view.cpp
  signals.cpp
  subscription.cpp
  task.cpp
  tls_context.cpp
  token.cpp
  watched.cpp
  watcher.cpp
)
muster_batches(muster_client_registry)
target_include_directories(muster_client_registry PRIVATE ../../include)
target_link_libraries(muster_client_registry PRIVATE muster_options nlohmann_json::nlohmann_json OpenSSL::SSL Threads::Threads)
set_target_properties(muster_client_registry PROPERTIES POSITION_INDEPENDENT_CODE ON)
# It waits for the network, and -O2 takes much longer for Asio and JSON. The balancer is optimised fully.
target_compile_options(muster_client_registry PRIVATE ${MUSTER_LESS_OPTIMISED})
if(MUSTER_SANITIZE)
  # With sanitizers, optimising Asio's templates takes five times as long as compiling them.
  target_compile_options(muster_client_registry PRIVATE -O0)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # When it optimises, g++ reports coroutines of Asio whose memory Asio allocates and frees itself.
  target_compile_options(muster_client_registry PRIVATE -Wno-mismatched-new-delete)
endif()

target_sources(muster_client PRIVATE $<TARGET_OBJECTS:muster_client_registry> $<TARGET_OBJECTS:muster_http>)
target_link_libraries(muster_client PRIVATE OpenSSL::SSL Threads::Threads)
