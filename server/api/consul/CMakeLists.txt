target_sources(muster_api PRIVATE
  agent_reads.cpp
  agents.cpp
  blocking_queries.cpp
  catalog_writes.cpp
  consul_api.cpp
  list_encoder.cpp
  listed.cpp
  lists.cpp
  maintenance.cpp
  reads.cpp
  registrations.cpp
  shares.cpp
  unknown_removals.cpp
  writes.cpp
)
