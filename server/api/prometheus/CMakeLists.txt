target_sources(muster_api PRIVATE
  prometheus_api.cpp
)
