target_sources(muster_api PRIVATE
  operations_api.cpp
  console_files.cpp
)
