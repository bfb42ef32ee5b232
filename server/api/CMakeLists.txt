add_library(muster_api STATIC)
target_link_libraries(muster_api
  PUBLIC muster_core
  PRIVATE nlohmann_json::nlohmann_json OpenSSL::Crypto ZLIB::ZLIB PkgConfig::deflate PkgConfig::xxhash)
target_sources(muster_api PRIVATE
  access/access.cpp
  access/pattern_index.cpp
  access/rate_limiter.cpp
  access/registration_paths.cpp
  access/request_filter.cpp
  access/taken_names.cpp
  access/token_limits.cpp
  access/token_use.cpp
  access/tokens.cpp
  common/aliases.cpp
  common/api_memory.cpp
  common/client_kind.cpp
  common/conflict.cpp
  common/corrector.cpp
  common/cut_off.cpp
  http/browser_check.cpp
  http/client_address.cpp
  http/content.cpp
  http/counted_api.cpp
  http/document.cpp
  http/http.cpp
  http/problem.cpp
  http/roles.cpp
  http/router.cpp
  http/routes.cpp
  http/service_filter.cpp
  http/uri.cpp
  http/warning.cpp
  lists/encoding_queue.cpp
  lists/instance_index.cpp
  lists/list_cache.cpp
  lists/live_list.cpp
  lists/needed_reserves.cpp
  lists/readable_segments.cpp
  lists/segments.cpp
  watch/watch_clients.cpp
  watch/watch_hub.cpp
  watch/watch_schedule.cpp
  watch/watch_topics.cpp
  calls/call_tally.cpp
  calls/configuration_requests.cpp
  calls/unknown_names.cpp
  apis.cpp
)
add_subdirectory(eureka)
add_subdirectory(v1)
add_subdirectory(ops)
add_subdirectory(nacos)
add_subdirectory(consul)
add_subdirectory(dns)
add_subdirectory(prometheus)
muster_batches(muster_api)
target_sources(muster_api PRIVATE $<TARGET_OBJECTS:muster_console>)
