# The registry etcd, and its layouts.
add_library(muster_sync_etcd STATIC
  endpoints.cpp
  follower.cpp
  foreign_copies.cpp
  foreign_records.cpp
  gateway.cpp
  go_zero.cpp
  layouts.cpp
  messages.cpp
  registry.cpp
)
muster_batches(muster_sync_etcd)
target_link_libraries(muster_sync_etcd PUBLIC muster_sync_requests)

muster_sync_test(sync_etcd_test muster_sync_etcd ../tests/etcd_test.cpp)
