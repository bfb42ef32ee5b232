target_sources(muster_api PRIVATE
  agents.cpp
  blocking_queries.cpp
  consul_api.cpp
  listed.cpp
  lists.cpp
  reads.cpp
  shares.cpp
  unknown_removals.cpp
  writes.cpp
)
