target_sources(muster_api PRIVATE
  prometheus_api.cpp
  target_list.cpp
)
