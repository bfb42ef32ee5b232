add_library(muster_proto STATIC)
target_link_libraries(muster_proto
  PUBLIC muster_options
  PRIVATE simdjson::simdjson pugixml::pugixml nlohmann_json::nlohmann_json PkgConfig::xxhash OpenSSL::Crypto)
target_include_directories(muster_proto SYSTEM PRIVATE ${PROTOZERO_INCLUDE_DIR})
target_sources(muster_proto PRIVATE
  model/check.cpp
  model/endpoint.cpp
  model/escape.cpp
  model/ip_address.cpp
  model/status.cpp
  model/payload.cpp
  model/peer_address.cpp
  model/preservation.cpp
  model/record.cpp
  model/limits.cpp
  model/sorting.cpp
  model/spelling.cpp
  model/service_alias.cpp
  model/service_name.cpp
  model/tags.cpp
  model/utf8.cpp
  model/version_vector.cpp
  model/weight.cpp
)
add_subdirectory(consul)
add_subdirectory(dns)
add_subdirectory(eureka)
add_subdirectory(nacos)
add_subdirectory(peer)
add_subdirectory(v1)
muster_batches(muster_proto)
