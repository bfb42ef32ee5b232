target_sources(muster_client PRIVATE
  balancer.cpp
  cache_guard.cpp
  consistent_hash.cpp
  ejections.cpp
  ownership.cpp
  pool.cpp
  sha256.cpp
  share.cpp
  split.cpp
  state.cpp
)
target_link_libraries(muster_client PRIVATE OpenSSL::Crypto ZLIB::ZLIB)
