# Consul, from which instances are only imported.
add_library(muster_sync_consul STATIC
  agent.cpp
  catalog.cpp
  follower.cpp
  registry.cpp
)
muster_batches(muster_sync_consul)
target_link_libraries(muster_sync_consul PUBLIC muster_sync_requests PRIVATE muster_sync_core)
