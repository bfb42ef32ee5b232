target_sources(muster_api PRIVATE
  dns_api.cpp
  names.cpp
  record_set.cpp
  records.cpp
  targets.cpp
  zone.cpp
)
target_link_libraries(muster_api PUBLIC muster_proto_dns)
